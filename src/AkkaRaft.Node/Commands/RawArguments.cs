using System.Text;
using System.Text.Unicode;

namespace AkkaRaft.Node.Commands;

/// <summary>Detects arguments that are not valid text. .NET silently replaces invalid UTF-8 with U+FFFD.</summary>
internal static class RawArguments
{
    private const char Replacement = '\uFFFD';
    private const string CommandLineFile = "/proc/self/cmdline";

    public static string? WhyNotText(IReadOnlyList<string> arguments) =>
        WhyNotText(arguments, () => File.Exists(CommandLineFile) ? File.ReadAllBytes(CommandLineFile) : null, OperatingSystem.IsWindows());

    internal static string? WhyNotText(IReadOnlyList<string> arguments, Func<byte[]?> raw, bool isUtf16)
    {
        for (var at = 0; at < arguments.Count; at++)
        {
            // The user may have passed U+FFFD on purpose. Only the raw bytes show whether .NET put it there.
            var wasReplaced = !isUtf16 && arguments[at].Contains(Replacement) && !IsUtf8(raw());
            if (wasReplaced || HasHalfAPair(arguments[at]))
            {
                return $"Argument {at + 1} is not text: it is not valid UTF-8. Keys, names and options must be text. To pass a"
                    + " binary value, use --file PATH, or use - as VALUE to read standard input.";
            }
        }

        return null;
    }

    private static bool IsUtf8(byte[]? bytes) => bytes is not null && Utf8.IsValid(bytes);

    // An unpaired surrogate does not survive a round trip through UTF-8.
    private static bool HasHalfAPair(string text) => Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(text)) != text;
}
