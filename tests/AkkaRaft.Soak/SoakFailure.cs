namespace AkkaRaft.Soak;

/// <summary>Something has happened that no fault excuses.</summary>
internal sealed class SoakFailure(string message, string? timeline = null) : Exception(message)
{
    /// <summary>An HTML page that draws the operations that cannot be explained.</summary>
    public string? Timeline { get; } = timeline;
}
