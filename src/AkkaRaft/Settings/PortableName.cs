using System.Text.RegularExpressions;

namespace AkkaRaft.Settings;

/// <summary>
/// Checks that a name is a valid file name on every system, and cannot leave its folder. Windows drops a trailing dot, and treats
/// <c>nul</c> and <c>com1.log</c> as devices.
/// </summary>
internal static partial class PortableName
{
    public static bool Matches(string name) => name is [not '.', ..] and [.., not '.']
        && name.All(each => char.IsAsciiLetterOrDigit(each) || each is '.' or '-' or '_')
        && !Device().IsMatch(name);

    [GeneratedRegex(@"^(con|prn|aux|nul|com[0-9]|lpt[0-9])(\.|\z)", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Device();
}
