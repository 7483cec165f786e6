using System.Diagnostics;
using AkkaRaft.Benchmarks.Clusters;
using AkkaRaft.Testing;
using Npgsql;

namespace AkkaRaft.Benchmarks.Persistence;

/// <summary>Debian's PostgreSQL with its defaults, TLS and two standbys. One of them must have each commit on its disk.</summary>
internal sealed class PostgresTrio : IDisposable
{
    private const string Installations = "/usr/lib/postgresql";

    private readonly TemporaryFolder _folder = new();
    private readonly IReadOnlyList<int> _ports = Ports.Free(3);
    private readonly List<RunningProgram> _servers = [];

    public string ConnectionString =>
        $"Host=127.0.0.1;Port={_ports[0]};Username=postgres;Database=postgres;SSL Mode=VerifyFull;Root Certificate={Tls.Ca}";

    private Certificates Tls => new(_folder.Path);

    private static string Programs =>
        (Directory.Exists(Installations) ? Directory.GetDirectories(Installations) : [])
        .Select(version => Path.Combine(version, "bin"))
        .LastOrDefault(folder => File.Exists(Path.Combine(folder, "initdb")))
        ?? throw new BenchmarkException("PostgreSQL is not installed (Debian: apt-get install postgresql).");

    public async Task StartAsync(CancellationToken cancellation)
    {
        Certificates.Issue(_folder.Path);
        await RunAsync("chmod", "600", Tls.KeyOf("node1"));
        if (Environment.IsPrivilegedProcess)
        {
            await RunAsync("chown", "-R", "postgres", _folder.Path);
        }

        await RunAsync(AsItsUser("initdb", "--auth=trust", "--username=postgres", "--pgdata", DataOf(0)));
        string[] tls = ["--ssl=on", $"--ssl_cert_file={Tls.CertificateOf("node1")}", $"--ssl_key_file={Tls.KeyOf("node1")}"];
        Start(0, [.. tls, "--synchronous_standby_names=ANY 1 (*)"]);
        await _servers[0].PrintsAsync("ready to accept connections");
        foreach (var standby in (int[])[1, 2])
        {
            string[] primary = ["-d", $"host=127.0.0.1 port={_ports[0]} user=postgres sslmode=verify-full sslrootcert={Tls.Ca}"];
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
            ? ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups", "--reset-env", .. command]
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
        await using var command = new NpgsqlCommand(
            "SELECT count(*) FROM pg_stat_replication JOIN pg_stat_ssl USING (pid) WHERE sync_state = 'quorum' AND ssl", connection);
        return (long)(await command.ExecuteScalarAsync(cancellation))!;
    }
}
