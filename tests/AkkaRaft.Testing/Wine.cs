using System.Runtime.InteropServices;
using Xunit;

namespace AkkaRaft.Testing;

/// <summary>Wine 10 stands in for Windows in the nightly part <c>windows</c>. The constants name the calls that it lacks.</summary>
public static class Wine
{
    /// <summary>.NET joins a certificate and a key from PEM files with this call.</summary>
    public const string PemKeys = "CertSetCertificateContextProperty with CERT_NCRYPT_KEY_HANDLE_PROP_ID";

    /// <summary>.NET hashes passwords with this.</summary>
    public const string Pbkdf2 = "the pseudo-handle BCRYPT_PBKDF2_ALG_HANDLE for BCryptGenerateSymmetricKey";

    /// <summary>Whether this process runs under Wine. Windows itself has no such export.</summary>
    public static bool IsRunning { get; } =
        OperatingSystem.IsWindows() && NativeLibrary.TryGetExport(NativeLibrary.Load("ntdll.dll"), "wine_get_version", out _);

    internal static string? WhySkipped(string missingCall) => IsRunning ? $"Wine lacks {missingCall}." : null;
}

/// <summary>A fact that is skipped under Wine, and nowhere else.</summary>
public sealed class FactUnlessWineLacksAttribute : FactAttribute
{
    public FactUnlessWineLacksAttribute(string call) => Skip = Wine.WhySkipped(call);
}

/// <summary>A theory that is skipped under Wine, and nowhere else.</summary>
public sealed class TheoryUnlessWineLacksAttribute : TheoryAttribute
{
    public TheoryUnlessWineLacksAttribute(string call) => Skip = Wine.WhySkipped(call);
}
