using AkkaRaft.Node.Connection;

namespace AkkaRaft.Node.Hosting;

/// <summary>The commands that a local cluster suggests. Their paths are absolute, so that they work in any terminal.</summary>
internal sealed class LocalHints(IReadOnlyList<LocalNode> nodes, LocalCertificates? certificates)
{
    /// <summary>A line for each role. Empty without TLS, where the commands need no options.</summary>
    public string Roles => certificates is null
        ? ""
        : $"As a client: {LineOf(["set", "colour", "blue", .. certificates.OptionsOf(LocalCertificates.Client)])}\n"
            + $"As an operator: {LineOf(["status", .. certificates.OptionsOf(LocalCertificates.Operator)])}\n";

    /// <summary>Returns a line for the etcd ports that are open. It is empty if there are none.</summary>
    public string Etcd(IEnumerable<Uri> urls)
    {
        var scheme = certificates is null ? "" : "https://";
        var endpoints = string.Join(',', urls.Select(url => scheme + url.Authority));
        string[] words = ["etcdctl", "--endpoints", endpoints, .. certificates?.EtcdctlOptions ?? [], "put", "colour", "blue"];
        return endpoints.Length == 0 ? "" : $"Try: {string.Join(' ', words.Select(Quoted))}\n";
    }

    /// <summary>Quotes a word for sh, or on Windows for PowerShell, if it has a character that the shell would interpret.</summary>
    private static string Quoted(string word)
    {
        var isPlain = word.All(each => char.IsLetterOrDigit(each) || each == Path.DirectorySeparatorChar || "/:,._-".Contains(each));
        return isPlain ? word : $"'{word.Replace("'", OperatingSystem.IsWindows() ? "''" : @"'\''")}'";
    }

    private string LineOf(string[] arguments)
    {
        var contacts = nodes.Select(node => ContactPoint.ShortName(node.Contact)).ToList();
        string[] options = contacts.SequenceEqual(ContactPoint.Defaults) ? [] : ["--contact", .. contacts];
        string[] words = [.. NodeProcess.ThisProgram(), .. arguments, .. options];
        var line = string.Join(' ', words.Select(Quoted));

        // PowerShell takes a line that begins with a quote for a string.
        return OperatingSystem.IsWindows() && line.StartsWith('\'') ? $"& {line}" : line;
    }
}
