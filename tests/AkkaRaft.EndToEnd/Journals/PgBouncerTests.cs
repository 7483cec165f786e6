using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Journals;

/// <summary>A journal on PostgreSQL behind PgBouncer.</summary>
[Trait("Lane", "nightly-postgresql")]
public sealed class PgBouncerTests : IDisposable
{
    private const string Setting = "ignore_startup_parameters = options";

    private readonly TemporaryFolder _folder = new();
    private readonly int _port = Ports.Free(1)[0];

    public void Dispose() => _folder.Dispose();

    [FactWith(SystemPackage.PostgreSql, SystemPackage.PgBouncer)]
    public async Task With_its_defaults_the_refusal_names_the_setting_and_that_lets_the_server_run()
    {
        await using var server = await PostgresServer.StartNewAsync();
        await using var host = HostWith("");
        using var pooler = await StartPoolerAsync(server, "");

        var advice = (await host.RefusalAsync()).Split('`')[1];

        Assert.Equal(Setting, advice);
        WriteSettings(server, advice);
        (await CommandLineRun.RunOtherAsync("/bin/sh", "-c", $"kill -HUP {pooler.Id}")).AssertSucceeded();
        await pooler.PrintsAsync("re-reading config");
        await host.StartAsync();
        await host.CauseTrimAsync();
        await host.StartAsync();
        Assert.Equal(5, await host.AddAsync(1));
    }

    [FactWith(SystemPackage.PostgreSql, SystemPackage.PgBouncer)]
    public async Task Without_the_option_a_user_whose_commits_are_not_durable_is_refused()
    {
        await using var server = await PostgresServer.StartNewAsync();
        await server.ExecuteAsync("ALTER ROLE akkaraft SET synchronous_commit = off");
        await using var host = HostWith("");
        using var pooler = await StartPoolerAsync(server, Setting);

        Assert.Contains("it has synchronous_commit = off", await host.RefusalAsync());
    }

    /// <summary>If PgBouncer ignored the search path, the journal would be in another schema.</summary>
    [FactWith(SystemPackage.PostgreSql, SystemPackage.PgBouncer)]
    public async Task The_refusal_of_another_parameter_does_not_advise_to_ignore_it()
    {
        await using var server = await PostgresServer.StartNewAsync();
        await using var host = HostWith("Search Path=raft");
        using var pooler = await StartPoolerAsync(server, Setting);

        var refusal = await host.RefusalAsync();

        Assert.Contains("search_path", refusal);
        Assert.DoesNotContain("ignore_startup_parameters", refusal);
    }

    private CountingHost HostWith(string more) =>
        new((raft, directory) => raft.UsePostgreSql($"Host=127.0.0.1;Port={_port};Username=akkaraft;Database=postgres;{more}", directory));

    private async Task<RunningProgram> StartPoolerAsync(PostgresServer server, string setting)
    {
        // PgBouncer refuses to run as root.
        string[] command = [SystemPackages.PgBouncer, WriteSettings(server, setting)];
        if (Environment.IsPrivilegedProcess)
        {
            (await CommandLineRun.RunOtherAsync("chown", "-R", "postgres", _folder.Path)).AssertSucceeded();
            command = [.. command, "--user=postgres"];
        }

        var pooler = new RunningProgram(_folder.Path, command);
        await pooler.PrintsAsync("process up");
        return pooler;
    }

    private string WriteSettings(PostgresServer server, string setting) => _folder.File(
        "pgbouncer.ini",
        $"""
        [databases]
        postgres = host=127.0.0.1 port={server.Port} user=akkaraft
        [pgbouncer]
        listen_addr = 127.0.0.1
        listen_port = {_port}
        unix_socket_dir =
        auth_type = any
        {setting}

        """);
}
