namespace AkkaRaft.Transport;

/// <summary>A certificate or key file cannot be used. The message names the setting or option that refers to it.</summary>
internal sealed class TlsFileException(TlsFile file, string problem, string expected, Exception? cause = null)
    : Exception($"{file.Name} is '{file.Path}', but {problem}. Use {expected}.", cause)
{
    public TlsFile File { get; } = file;

    /// <summary>The message without the setting and its value.</summary>
    public string Reason { get; } = $"{problem}. Use {expected}";
}
