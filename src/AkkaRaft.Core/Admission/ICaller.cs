namespace AkkaRaft.Core.Admission;

/// <summary>The caller of a request, who may leave before its deadline.</summary>
internal interface ICaller
{
    bool IsCanceled { get; }

    /// <summary>When the caller is expected to cancel, in monotonic time; or null. This may change while the request waits.</summary>
    TimeSpan? GivesUpAt { get; }
}
