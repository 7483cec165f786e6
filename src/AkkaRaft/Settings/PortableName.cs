using System.Text.RegularExpressions;

namespace AkkaRaft.Settings;

/// <summary>
/// A name that is that of an ordinary file on every system, and stays inside its folder. Windows drops a final dot, and takes <c>nul</c>
/// or <c>com1.log</c> for a device.
/// </summary>
internal static partial class PortableName
{
    public static bool Matches(string name) => name is [not '.', ..] and [.., not '.']
        && name.All(each => char.IsAsciiLetterOrDigit(each) || each is '.' or '-' or '_')
        && !Device().IsMatch(name);

    [GeneratedRegex(@"^(con|prn|aux|nul|com[0-9]|lpt[0-9])(\.|\z)", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex Device();
}
