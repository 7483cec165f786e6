namespace AkkaRaft.Diagnostics;

/// <summary>The certificates of one listener, which may be renewed at any time. Thread-safe.</summary>
internal interface ICertificateSource
{
    IReadOnlyList<CertificateInUse> InUse { get; }

    /// <summary>Why the files are not in use as they are now, in whole sentences; otherwise null.</summary>
    string? Failure { get; }
}
