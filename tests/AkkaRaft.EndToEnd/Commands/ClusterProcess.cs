using System.Collections.Concurrent;
using System.Net.Http.Json;
using System.Text.Json;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Commands;

/// <summary>A process of <c>akkaraft cluster</c> on free ports. Each user's password is NAME:ä.</summary>
internal sealed class ClusterProcess(int nodes, params string[] options) : IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly HttpClient _http = new();
    private RunningProgram? _process;

    public int Port { get; } = Ports.Row(nodes);

    public int EtcdPort { get; init; } = Ports.Row(2 * nodes);

    /// <summary>The assembly of the build that runs the cluster.</summary>
    public string Program { get; init; } = CommandLineRun.Program;

    public Uri Dashboard { get; } = new($"http://127.0.0.1:{Ports.Free(1)[0]}");

    public int Id => _process!.Id;

    public string Folder => _folder.Path;

    public ConcurrentQueue<string> Lines { get; } = new();

    public string[] Contact => ["--timeout", "40", "--contact", .. Enumerable.Range(Port, nodes).Select(port => $"127.0.0.1:{port}")];

    public static string LoginOf(string user) => $"{user}:{user}:ä";

    public async Task StartAsync(string until = " leads in term ", params string[] more)
    {
        Lines.Clear();
        string[] arguments =
        [
            Program, "cluster", "--nodes", $"{nodes}", "--port", $"{Port}", "--etcd-port", $"{EtcdPort}",
            "--dashboard-port", $"{Dashboard.Port}", "--data", ".", .. options, .. more,
        ];
        _process = new RunningProgram(Folder, ["dotnet", .. arguments], onOutput: line => Lines.Enqueue(line ?? ""));
        await LineAsync(until);
    }

    public Task<string> LineAsync(string pattern) => Eventually.GetAsync(
        $"a line like '{pattern}'", () => Task.FromResult(Lines.FirstOrDefault(new System.Text.RegularExpressions.Regex(pattern).IsMatch)));

    public Task<CommandLineRun> RunAsync(params string[] arguments) => CommandLineRun.RunAsync([.. arguments, .. Contact]);

    public async Task<string> OutputAsync(params string[] arguments)
    {
        var run = await RunAsync(arguments);
        Assert.True(run.ExitCode == 0, $"{arguments[0]} ended with {run.ExitCode}: {run.Output}{run.Error}");
        return run.Output.Trim();
    }

    /// <summary>Adds root, and ann, who may read and write the keys that start with "a".</summary>
    public async Task EnableAuthAsync()
    {
        foreach (var name in (string[])["root", "ann"])
        {
            await PostAsync("auth/user/add", new { name, password = $"{name}:ä" });
            await PostAsync("auth/role/add", new { name });
            await PostAsync("auth/user/grant", new { user = name, role = name });
        }

        await PostAsync("auth/role/grant", new { name = "ann", perm = new { permType = "READWRITE", key = "YQ==", range_end = "Yg==" } });
        await PostAsync("auth/enable", new { });
        var login = await PostAsync("auth/authenticate", new { name = "root", password = "root:ä" });
        _http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", login.GetProperty("token").GetString());
    }

    public async Task<JsonElement> PostAsync(string path, object body, int? port = null)
    {
        var endpoint = $"127.0.0.1:{port ?? EtcdPort}";
        await LineAsync($"etcdctl .*{endpoint}");
        using var response = await _http.PostAsJsonAsync($"http://{endpoint}/v3/{path}", body);
        Assert.True(response.IsSuccessStatusCode, $"{path}: {await response.Content.ReadAsStringAsync()}");
        return await response.Content.ReadFromJsonAsync<JsonElement>();
    }

    public async Task StopAsync()
    {
        using var process = Interlocked.Exchange(ref _process, null);
        if (process is { HasExited: false })
        {
            await process.TerminateAsync();
        }
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _http.Dispose();
        _folder.Dispose();
    }
}
