using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Deployment;

/// <summary>Runs the commands of the guide's pages on containers in a temporary copy of <c>deploy</c>.</summary>
internal sealed class DeployFolder : IDisposable
{
    private const string Script = "certificate.sh";
    private readonly TemporaryFolder _root = new();

    public DeployFolder()
    {
        Directory.CreateDirectory(PathOf("deploy/own-host"));
        Copy($"deploy/{Script}");
    }

    /// <summary>Returns the lines of the one block of commands under a heading, on the page for "program" or for "host".</summary>
    public static string[] CommandsUnder(string reader, string heading)
    {
        var sections = ReadmeProgram.Read($"docs/guide/{reader}/containers.md").Split("\n## ");
        return sections.Single(section => section.StartsWith($"{heading}\n")).Split("```")[1].Split('\n');
    }

    public string PathOf(string path) => Path.Combine(_root.Path, path);

    /// <summary>Copies a file from the repository, and returns the path of the copy.</summary>
    public string Copy(string path)
    {
        File.Copy(Path.Combine(Checkout.Root, path), PathOf(path));
        return PathOf(path);
    }

    /// <summary>Creates the certificates of the store and of the counter, for "Docker Compose" or for "Kubernetes".</summary>
    public async Task CreateCertificatesAsync(string platform)
    {
        await RunScriptLinesAsync("deploy", [.. CommandsUnder("program", "Image and certificates"), .. CommandsUnder("program", platform)]);
        await RunScriptLinesAsync("deploy/own-host", CommandsUnder("host", platform));

        Task RunScriptLinesAsync(string folder, string[] lines) =>
            RunAsync(folder, string.Join('\n', lines.Where(line => line.Contains(Script))));
    }

    /// <summary>Returns what <c>kubectl create secret --from-file=tls</c> would store.</summary>
    public Dictionary<string, string> SecretIn(string folder) =>
        new DirectoryInfo(PathOf($"{folder}/tls")).GetFiles().ToDictionary(file => file.Name, file => File.ReadAllText(file.FullName));

    /// <summary>Returns the options with which <c>akkaraft</c> presents the certificate of one of the store's clients.</summary>
    public string[] OptionsOf(string client) =>
    [
        "--tls-ca", PathOf("deploy/tls/ca.crt"),
        "--tls-cert", PathOf($"deploy/certificates/{client}.crt"),
        "--tls-key", PathOf($"deploy/certificates/{client}.key"),
    ];

    public Task<CommandLineRun> TryRunAsync(string folder, string commands) =>
        CommandLineRun.RunOtherAsync("sh", "-ec", $"cd \"$0\"\n{commands}", PathOf(folder));

    public async Task<string> RunAsync(string folder, string commands) => (await TryRunAsync(folder, commands)).AssertSucceeded();

    public void Dispose() => _root.Dispose();
}
