using AkkaRaft.EndToEnd.Harness;

namespace AkkaRaft.EndToEnd.EtcdClients;

internal static class EtcdTools
{
    /// <summary>Keeps a busy machine from causing an election, for clients that do not retry.</summary>
    public const string NoElections = "akka-raft { election-timeout-min = 3s, election-timeout-max = 5s }\n";

    public static string FileOf(string name) => Path.Combine(AppContext.BaseDirectory, "EtcdClients", name);

    public static Task<CommandLineRun> TryEtcdctlAsync(string endpoints, params string[] arguments) =>
        CommandLineRun.RunOtherAsync("etcdctl", ["--endpoints", endpoints, "--dial-timeout=30s", "--command-timeout=30s", .. arguments]);

    public static async Task<string> EtcdctlAsync(string endpoints, params string[] arguments) =>
        (await TryEtcdctlAsync(endpoints, arguments)).AssertSucceeded();

    public static async Task<string> PythonAsync(string script, params string[] arguments) =>
        (await CommandLineRun.RunOtherAsync(SystemPackages.Python, ["-B", FileOf(script), .. arguments])).AssertSucceeded();
}
