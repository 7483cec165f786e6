using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.EtcdClients;

internal static class EtcdTools
{
    public static string FileOf(string name) => Path.Combine(AppContext.BaseDirectory, "EtcdClients", name);

    public static Task<CommandLineRun> TryEtcdctlAsync(string endpoints, params string[] arguments) =>
        CommandLineRun.RunOtherAsync("etcdctl", ["--endpoints", endpoints, "--dial-timeout=30s", "--command-timeout=30s", .. arguments]);

    public static async Task<string> EtcdctlAsync(string endpoints, params string[] arguments) =>
        (await TryEtcdctlAsync(endpoints, arguments)).AssertSucceeded();

    public static async Task<string> PythonAsync(string script, params string[] arguments) =>
        (await CommandLineRun.RunOtherAsync(SystemPackages.Python, ["-B", FileOf(script), .. arguments])).AssertSucceeded();

    /// <summary>Starts a real etcd with its data in a folder, and waits until it answers.</summary>
    public static async Task<RunningProgram> StartEtcdAsync(string folder, string url, string[]? server = null, string[]? client = null)
    {
        var peer = $"http://127.0.0.1:{Ports.Free(1)[0]}";
        var etcd = new RunningProgram(
            folder,
            [
                "etcd", $"--listen-client-urls={url}", $"--advertise-client-urls={url}", $"--listen-peer-urls={peer}",
                $"--initial-advertise-peer-urls={peer}", $"--initial-cluster=default={peer}", "--bcrypt-cost=4", .. server ?? [],
            ]);
        try
        {
            await etcd.UntilAsync("etcd is ready", async () => (await TryEtcdctlAsync(url, [.. client ?? [], "get", "any"])).ExitCode == 0);
            return etcd;
        }
        catch
        {
            etcd.Dispose();
            throw;
        }
    }
}
