using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Deployment;

/// <summary>Runs the commands of the guide's page on containers in a temporary copy of <c>deploy</c>.</summary>
internal sealed class DeployFolder : IDisposable
{
    private const string Script = "certificate.sh";
    private readonly TemporaryFolder _root = new();

    public DeployFolder()
    {
        Directory.CreateDirectory(PathOf("deploy/own-host"));
        Copy($"deploy/{Script}");
    }

    /// <summary>Returns the lines of a block of commands under a heading. The first is for "host", and the second for "program".</summary>
    public static string[] CommandsUnder(string reader, string heading)
    {
        var sections = ReadmeProgram.Read("docs/guide/containers.md").Split("\n## ");
        var blocks = sections.Single(section => section.StartsWith($"{heading}\n")).Split("```sh\n");
        return blocks[reader == "host" ? 1 : 2].Split("```")[0].Split('\n');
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
        const string callers = "Image and certificates";
        await RunScriptLinesAsync("deploy", [.. CommandsUnder("program", callers), .. CommandsUnder("program", platform)]);
        await RunScriptLinesAsync("deploy/own-host", [.. CommandsUnder("host", callers), .. CommandsUnder("host", platform)]);

        Task RunScriptLinesAsync(string folder, string[] lines) =>
            RunAsync(folder, string.Join('\n', lines.Where(line => line.Contains(Script))));
    }

    /// <summary>Returns the text of each file below a folder, by its relative path.</summary>
    public static Dictionary<string, string> FilesBelow(string folder) => Directory.GetFiles(folder, "*", SearchOption.AllDirectories)
        .ToDictionary(file => Path.GetRelativePath(folder, file), File.ReadAllText);

    /// <summary>Runs the guide's <c>kubectl create</c> commands with a stand-in, and returns each object's files by its name.</summary>
    public async Task<Dictionary<string, Dictionary<string, string>>> CreateSecretsAsync(string folder, string reader)
    {
        const string kubectl = """
            kubectl() {
                case "$2 $3" in
                    "secret tls")
                        mkdir -p "objects/$4"
                        cp "${5#--cert=}" "objects/$4/tls.crt"
                        cp "${6#--key=}" "objects/$4/tls.key" ;;
                    configmap*) mkdir -p "objects/$3" && cp "${4#--from-file=}"/* "objects/$3" ;;
                    *) exit 2 ;;
                esac
            }
            """;
        var commands = CommandsUnder(reader, "Kubernetes").Where(line => line.Contains("kubectl create"));
        await RunAsync(folder, string.Join('\n', commands.Prepend(kubectl)));
        return new DirectoryInfo(PathOf($"{folder}/objects")).GetDirectories()
            .ToDictionary(each => each.Name, each => FilesBelow(each.FullName));
    }

    /// <summary>Returns the options with which <c>akkaraft</c> presents the certificate of an operator or a client.</summary>
    public string[] OptionsOf(string caller, string folder = "deploy") =>
    [
        "--tls-ca", PathOf($"{folder}/tls/trust/ca.crt"),
        "--tls-cert", PathOf($"{folder}/certificates/{caller}.crt"),
        "--tls-key", PathOf($"{folder}/certificates/{caller}.key"),
    ];

    public Task<CommandLineRun> TryRunAsync(string folder, string commands) =>
        CommandLineRun.RunOtherAsync("sh", "-ec", $"cd \"$0\"\n{commands}", PathOf(folder));

    public async Task<string> RunAsync(string folder, string commands) => (await TryRunAsync(folder, commands)).AssertSucceeded();

    public void Dispose() => _root.Dispose();
}
