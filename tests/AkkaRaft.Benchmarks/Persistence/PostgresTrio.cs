using System.Diagnostics;
using AkkaRaft.Testing;
using Npgsql;

namespace AkkaRaft.Benchmarks.Persistence;

/// <summary>Debian's PostgreSQL with its defaults, and with two standbys. One of them must have each commit on its disk.</summary>
internal sealed class PostgresTrio : IDisposable
{
    private const string Installations = "/usr/lib/postgresql";

    private readonly TemporaryFolder _folder = new();
    private readonly IReadOnlyList<int> _ports = Ports.Free(3);
    private readonly List<RunningProgram> _servers = [];

    public string ConnectionString => $"Host=127.0.0.1;Port={_ports[0]};Username=postgres;Database=postgres";

    private static string Programs =>
        (Directory.Exists(Installations) ? Directory.GetDirectories(Installations) : [])
        .Select(version => Path.Combine(version, "bin"))
        .LastOrDefault(folder => File.Exists(Path.Combine(folder, "initdb")))
        ?? throw new BenchmarkException("PostgreSQL is not installed (Debian: apt-get install postgresql).");

    public async Task StartAsync(CancellationToken cancellation)
    {
        if (Environment.IsPrivilegedProcess)
        {
            await RunAsync("chown", "postgres", _folder.Path);
        }

        await RunAsync(AsItsUser("initdb", "--auth=trust", "--username=postgres", "--pgdata", DataOf(0)));
        Start(0, "-c", "synchronous_standby_names=ANY 1 (*)");
        await _servers[0].PrintsAsync("ready to accept connections");
        foreach (var standby in (int[])[1, 2])
        {
            string[] primary = ["-h", "127.0.0.1", "-p", $"{_ports[0]}", "-U", "postgres"];
            await RunAsync(AsItsUser("pg_basebackup", [.. primary, "--write-recovery-conf", "--checkpoint=fast", "-D", DataOf(standby)]));
            Start(standby);
            await _servers[standby].PrintsAsync("started streaming WAL");
        }

        await Eventually.IsTrueAsync("the standbys", async () => await StandbysAsync(cancellation) == 2);
    }

    /// <summary>Checks that both standbys have lasted through the run.</summary>
    public async Task RequireStandbysAsync(CancellationToken cancellation)
    {
        if (await StandbysAsync(cancellation) != 2)
        {
            throw new BenchmarkException("PostgreSQL has lost a standby, so its figures are not those of three copies.");
        }
    }

    public void Dispose()
    {
        _servers.ForEach(server => server.Dispose());
        _folder.Dispose();
    }

    private static async Task RunAsync(params string[] command)
    {
        var finished = await FinishedProgram.RunAsync(new ProcessStartInfo(command[0], command[1..]) { WorkingDirectory = "/" });
        if (finished.ExitCode != 0)
        {
            throw new BenchmarkException($"{string.Join(' ', command)} has failed: {finished.Error}");
        }
    }

    /// <summary>PostgreSQL refuses to run as root.</summary>
    private static string[] AsItsUser(string program, params string[] arguments)
    {
        string[] command = [Path.Combine(Programs, program), .. arguments];
        return Environment.IsPrivilegedProcess
            ? ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups", .. command]
            : command;
    }

    private string DataOf(int server) => Path.Combine(_folder.Path, $"{server}");

    private void Start(int server, params string[] settings)
    {
        string[] arguments = ["-D", DataOf(server), "-p", $"{_ports[server]}", "-h", "127.0.0.1", "-k", _folder.Path, .. settings];
        _servers.Add(new RunningProgram(_folder.Path, AsItsUser("postgres", arguments)) { KillsDescendants = true });
    }

    private async Task<long> StandbysAsync(CancellationToken cancellation)
    {
        await using var connection = new NpgsqlConnection($"{ConnectionString};Pooling=false");
        await connection.OpenAsync(cancellation);
        await using var command = new NpgsqlCommand("SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'", connection);
        return (long)(await command.ExecuteScalarAsync(cancellation))!;
    }
}
