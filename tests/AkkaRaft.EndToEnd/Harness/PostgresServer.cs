using System.Diagnostics;
using AkkaRaft.Testing;
using Npgsql;

namespace AkkaRaft.EndToEnd.Harness;

/// <summary>A private PostgreSQL server on a free loopback port. It stops when the test process exits, even after a crash.</summary>
internal sealed class PostgresServer : IAsyncDisposable
{
    /// <summary>A shell script that stops the server when standard input closes, which also happens if the test process dies.</summary>
    private const string EndWithInput = "\"$@\" < /dev/null & server=$!; cat > /dev/null; kill -QUIT $server; wait";

    private readonly TemporaryFolder _folder = new();
    private readonly string _programs;
    private RunningProgram? _shell;

    private PostgresServer(string programs) => _programs = programs;

    public int Port { get; } = Ports.Free(1)[0];

    /// <summary>The value of <c>akkaraft.postgres</c> in a node's configuration.</summary>
    public string ConnectionString => $"Host=127.0.0.1;Port={Port};Username=akkaraft";

    private string Data => Path.Combine(_folder.Path, "data");

    private string Log => Path.Combine(_folder.Path, "log");

    /// <summary><c>hocon/postgres.conf</c>, adapted to this server, as overrides for a node's configuration.</summary>
    public string Overrides =>
        File.ReadAllText(Path.Combine(Node.Hosting.ClusterFiles.HoconFolder, "postgres.conf"))
            .Replace("include \"cluster.conf\"", "", StringComparison.Ordinal)
        + $"\nakkaraft.postgres = \"{ConnectionString}\"\n";

    /// <summary>Creates a server, starts it and waits until it accepts queries.</summary>
    public static Task<PostgresServer> StartNewAsync() => StartNewAsync("initdb", "--auth=trust");

    /// <summary>Creates a copy of this server that follows it, and starts it.</summary>
    public Task<PostgresServer> StartStandbyAsync() =>
        StartNewAsync("pg_basebackup", "--host=127.0.0.1", $"--port={Port}", "--checkpoint=fast", "--write-recovery-conf");

    /// <summary>Sets whether each commit waits for a standby, and returns once the setting is in effect.</summary>
    public async Task WaitForStandbysAsync(bool waits = true)
    {
        await ExecuteAsync($"ALTER SYSTEM SET synchronous_standby_names = '{(waits ? "*" : "")}'");
        await ExecuteAsync("SELECT pg_reload_conf()");
        await Eventually.IsTrueAsync(
            "the setting", async () => waits.Equals(await ExecuteAsync("SELECT current_setting('synchronous_standby_names') <> ''")));

        // The checkpointer passes this setting on to the other processes. It reads its settings before a checkpoint.
        await ExecuteAsync("CHECKPOINT");
    }

    /// <summary>The connection string of a node's journal.</summary>
    public string JournalOf(string node) => $"{ConnectionString};Database=akkaraft_{node}";

    /// <summary>Starts the server with its existing data and waits until it accepts queries.</summary>
    public async Task StartAsync()
    {
        _shell?.Dispose();
        var command = AsItsUser(
            "postgres", "-D", Data, "-p", $"{Port}", "-h", "127.0.0.1", "-k", _folder.Path, "-c", "shared_buffers=32MB");
        string[] shell = ["/bin/sh", "-c", $"exec >> '{Log}' 2>&1; {EndWithInput}", "sh"];
        _shell = new RunningProgram(_folder.Path, [.. shell, .. command]) { KillsDescendants = true };
        try
        {
            await Eventually.IsTrueAsync("PostgreSQL to answer", async () =>
            {
                try
                {
                    await ExecuteAsync("SELECT 1");
                    return true;
                }
                catch (NpgsqlException)
                {
                    return false;
                }
            });
        }
        catch (Exception failure)
        {
            throw new InvalidOperationException($"PostgreSQL did not start. It said: {File.ReadAllText(Log)}", failure);
        }
    }

    /// <summary>Runs statements as the superuser, and returns the first value that they select.</summary>
    public async Task<object?> ExecuteAsync(string statement, string database = "postgres")
    {
        await using var connection = new NpgsqlConnection($"{ConnectionString};Database={database};Pooling=false");
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(statement, connection);
        return await command.ExecuteScalarAsync();
    }

    /// <summary>Makes the stopped server start as a standby.</summary>
    public void MakeStandby() => File.WriteAllText(Path.Combine(Data, "standby.signal"), "");

    /// <summary>Kills all the server's processes with SIGKILL and waits for them to exit.</summary>
    public async Task KillAsync()
    {
        var postmaster = int.Parse(File.ReadLines(Path.Combine(Data, "postmaster.pid")).First());
        var processes = (await ChildrenOfAsync(postmaster)).Prepend(postmaster).Select(Find).OfType<Process>().ToList();
        foreach (var process in processes)
        {
            process.Kill();
        }

        await Eventually.IsTrueAsync(
            "PostgreSQL's processes to end",
            () => Task.FromResult(processes.TrueForAll(process => process.HasExited || Find(process.Id) is null)));
        processes.ForEach(process => process.Dispose());
        await EndShellAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await EndShellAsync();
        _folder.Dispose();
    }

    /// <summary>Starts a server on the data that a program creates.</summary>
    private static async Task<PostgresServer> StartNewAsync(string program, params string[] options)
    {
        var server = new PostgresServer(SystemPackages.PostgresFolder
            ?? throw new InvalidOperationException(
                "PostgreSQL is not installed: there is no initdb (Debian: apt-get install postgresql)."));
        try
        {
            if (Environment.IsPrivilegedProcess)
            {
                await RunAsync("chown", "postgres", server._folder.Path);
            }

            await RunAsync(server.AsItsUser(program, [.. options, "--no-sync", "--username=akkaraft", "--pgdata", server.Data]));
            await server.StartAsync();
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    private async Task EndShellAsync()
    {
        using var shell = _shell;
        _shell = null;
        if (shell is not null)
        {
            shell.CloseInput();

            // A server that does not end in time is killed with its shell.
            await ((Task)shell.ExitCodeAsync(TimeSpan.FromSeconds(30))).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Builds a command that drops root, which PostgreSQL requires. Unlike runuser, setpriv leaves no wrapper process.</summary>
    private string[] AsItsUser(string program, params string[] arguments)
    {
        string[] command = [Path.Combine(_programs, program), .. arguments];
        return Environment.IsPrivilegedProcess
            ? ["setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups", .. command]
            : command;
    }

    private static async Task<IReadOnlyList<int>> ChildrenOfAsync(int parent)
    {
        var pairs = (await RunAsync("ps", "-axo", "pid=,ppid=")).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries));
        return [.. pairs.Where(pair => int.Parse(pair[1]) == parent).Select(pair => int.Parse(pair[0]))];
    }

    private static Process? Find(int id)
    {
        try
        {
            return Process.GetProcessById(id);
        }
        catch (ArgumentException)
        {
            return null;
        }
    }

    private static async Task<string> RunAsync(params string[] command) =>
        (await CommandLineRun.RunOtherAsync(command[0], command[1..])).AssertSucceeded();
}
