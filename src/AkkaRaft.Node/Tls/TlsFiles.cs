namespace AkkaRaft.Node.Tls;

/// <summary>PEM files. The CA file holds several certificates during a rotation.</summary>
internal sealed record TlsFiles(TlsFile Ca, TlsFile? Certificate, TlsFile? Key, bool ValidateHostName);

/// <summary>A path and the setting or option that it came from.</summary>
internal sealed record TlsFile(string Name, string Path);

internal sealed class TlsFileException(TlsFile file, string problem, string expected, Exception? cause = null)
    : Exception($"{file.Name} is '{file.Path}', {problem}, but {expected}.", cause)
{
    public TlsFile File { get; } = file;
}
