using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.EtcdClients;

/// <summary>A Patroni and its PostgreSQL, configured as in docs/guide/etcd.md. Both end with the test's process.</summary>
internal sealed class PatroniMember(string name, IEnumerable<string> etcdUrls, string? password) : IAsyncDisposable
{
    /// <summary>Runs until its input ends or names a signal. Patroni detaches PostgreSQL, so that needs a signal of its own.</summary>
    private const string Script =
        """
        exec >> log 2>&1
        /usr/bin/patroni patroni.yml < /dev/null &
        read signal
        kill -KILL $! $(pgrep -P $!)
        server=$(head -1 data/postmaster.pid)
        [ /proc/$server/cwd -ef data ] && kill -${signal:-QUIT} $server $(pgrep -P $server)
        while [ /proc/$server/cwd -ef data ]; do sleep 0.1; done
        wait
        """;

    private readonly TemporaryFolder _folder = new();
    private readonly IReadOnlyList<int> _ports = Ports.Free(2);
    private RunningProgram? _shell;

    public string Name => name;

    public string ConfigFile => Path.Combine(_folder.Path, "patroni.yml");

    public string ConnectionString => $"Host=127.0.0.1;Port={_ports[0]};Username=postgres;Password=change-me;Pooling=false";

    public string LastLines => $"== {name}\n{string.Join('\n', File.ReadLines(Path.Combine(_folder.Path, "log")).TakeLast(60))}";

    public async Task StartAsync()
    {
        var recipe = File.ReadAllText(EtcdTools.FileOf("etcd.md")).Split("```yaml\n")[1].Split("```")[0];
        File.WriteAllText(ConfigFile, recipe
            .Replace("127.0.0.1:2379,127.0.0.1:2381,127.0.0.1:2383", string.Join(',', etcdUrls.Select(url => new Uri(url).Authority)))
            .Replace(", username: patroni, password: secret", password is null ? "" : $", username: patroni, password: {password}")
            .Replace("pg1", name)
            .Replace(":5432", $":{_ports[0]}")
            .Replace(":8008", $":{_ports[1]}")
            .Replace("/var/lib/postgresql/patroni", _folder.Path)
            .Replace("/usr/lib/postgresql/15/bin", SystemPackages.PostgresFolder));
        string[] command = ["env", $"HOME={_folder.Path}", "LC_ALL=C.UTF-8", "sh", "-c", Script];
        if (Environment.IsPrivilegedProcess)
        {
            (await CommandLineRun.RunOtherAsync("chown", "postgres", _folder.Path, ConfigFile)).AssertSucceeded();
            command = ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups", .. command];
        }

        _shell = new RunningProgram(_folder.Path, command);
    }

    /// <summary>Ends Patroni and all processes of PostgreSQL with SIGKILL.</summary>
    public Task KillAsync() => StopAsync("KILL");

    public async ValueTask DisposeAsync()
    {
        await StopAsync("QUIT");
        _folder.Dispose();
    }

    private async Task StopAsync(string signal)
    {
        using var shell = _shell;
        _shell = null;
        if (shell is not null)
        {
            shell.Send(signal);
            await shell.ExitCodeAsync();
        }
    }
}
