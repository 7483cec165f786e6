using Akka.Actor;
using Akka.Configuration;
using Akka.Coordination;
using AkkaRaft.Coordination;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Commands;
using AkkaRaft.Node.Errors;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Commands;

/// <summary>Commands and leases against a cluster with authentication.</summary>
[Trait("Lane", "nightly-commands")]
public sealed class UserTests(UserTests.Fixture fixture) : IClassFixture<UserTests.Fixture>
{
    private static readonly string Root = ClusterProcess.LoginOf("root");
    private static readonly string Ann = ClusterProcess.LoginOf("ann");

    private ClusterProcess Cluster => fixture.Cluster;

    [Fact]
    public async Task A_user_is_taken_from_the_option_or_else_from_the_environment()
    {
        await Cluster.OutputAsync("set", "a", "1", "--user", Ann);
        string[] get = ["dotnet", CommandLineRun.Program, "get", "a", .. Cluster.Contact];

        var byVariable = await CommandLineRun.RunInAsync(Cluster.Folder, "env", [$"AKKARAFT_USER={Ann}", .. get]);
        var byOption = await CommandLineRun.RunInAsync(Cluster.Folder, "env", ["AKKARAFT_USER=x:y", .. get, "--user", Ann]);
        Assert.All([byVariable, byOption], run => Assert.Equal((0, "1\n", ""), (run.ExitCode, run.Output, run.Error)));
    }

    [Theory]
    [InlineData("Pass --user", "get", "a")]
    [InlineData("Pass --user", "watch", "a")]
    [InlineData("invalid user ID or password", "get", "a", "--user", "ann:wrong")]
    [InlineData("permission denied", "set", "b", "1", "--user", "ann:ann:ä")]
    [InlineData("permission denied", "compact", "1", "--user", "ann:ann:ä")]
    [InlineData("permission denied", "limits", "--quota", "1GiB", "--user", "ann:ann:ä")]
    public Task A_refusal_says_why(string words, params string[] arguments) => AssertRefusedAsync(Cluster, words, arguments);

    [Fact]
    public async Task Monitoring_needs_no_user()
    {
        Assert.Contains("is healthy", await Cluster.OutputAsync("endpoint", "health"));
        Assert.Contains("node1 leads", await Cluster.OutputAsync("status"));
        Assert.Contains("node1", await Cluster.OutputAsync("member", "list"));
    }

    [Fact]
    public async Task A_missing_password_is_an_error_without_a_terminal() =>
        (await CommandLineRun.RunWithInputAsync([], "get", "a", "--user", "ann")).AssertRefused(ExitCodes.WrongUse, "NAME:PASSWORD");

    [FactWith(SystemPackage.Script)]
    public async Task A_terminal_prompts_for_a_missing_password()
    {
        var command = $"LC_ALL=C.UTF-8 TERM=dumb dotnet '{CommandLineRun.Program}' limits --user ann {string.Join(' ', Cluster.Contact)}";
        using var terminal = new RunningProgram(Cluster.Folder, ["script", "--quiet", "--command", command, "/dev/null"])
        {
            KillsDescendants = true,
        };

        terminal.Send("ann:ä");

        await terminal.ExitCodeAsync();
        Assert.Matches("(?s)Password for ann:.*Quota", terminal.Output);
    }

    [Fact]
    public async Task Only_root_can_take_a_backup_transfer_leadership_and_change_members()
    {
        await using var cluster = new ClusterProcess(nodes: 2);
        await cluster.StartAsync();
        await cluster.EnableAuthAsync();

        string[][] commands = [["backup", Path.Combine(cluster.Folder, "backup")], ["transfer"], ["member", "remove", "node2"]];
        foreach (var command in commands)
        {
            await AssertRefusedAsync(cluster, "the role root", command);
            await AssertRefusedAsync(cluster, "the role root", [.. command, "--user", Ann]);
            await cluster.OutputAsync([.. command, "--user", Root]);
        }
    }

    [Fact]
    public async Task Each_lease_acts_as_its_own_user()
    {
        await Cluster.PostAsync("auth/user/add", new { name = "bob", password = "secret" });
        await Cluster.PostAsync("auth/user/grant", new { user = "bob", role = "ann" });
        using var system = ActorSystem.Create("app", ConfigurationFactory.ParseString("""
            akka { stdout-loglevel = OFF, loglevel = OFF, actor.provider = remote }
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
            """).WithRaftLease());
        var lease = LeaseWith("user = bob, password = secret");

        Assert.True(await lease.Acquire());
        Assert.Contains("specify a user", (await Assert.ThrowsAsync<LeaseException>(LeaseWith("").Acquire)).Message);
        Assert.Contains("invalid user", (await Assert.ThrowsAsync<LeaseException>(LeaseWith("user = bob, password = x").Acquire)).Message);
        Assert.Throws<RaftConfigurationException>(() => LeaseWith("password = x"));

        await Cluster.PostAsync("auth/user/delete", new { name = "bob" });
        Assert.True(await lease.Release());

        RaftLease LeaseWith(string user) => new(
            LeaseSettings.Create(
                ConfigurationFactory.ParseString($"""
                    contact-points = ["akka.tcp://akkaraft@127.0.0.1:{Cluster.Port}"]
                    heartbeat-timeout = 120s, heartbeat-interval = 30s, lease-operation-timeout = 60s
                    {user}
                    """),
                "job", "owner"),
            (ExtendedActorSystem)system);
    }

    private static async Task AssertRefusedAsync(ClusterProcess cluster, string words, string[] arguments)
    {
        var error = new StringWriter();
        var exitCode = await CommandLine.RunAsync([.. arguments, .. cluster.Contact], error);
        new CommandLineRun(exitCode, "", error.ToString()).AssertRefused(ExitCodes.Failure, words);
    }

    public sealed class Fixture : IAsyncLifetime
    {
        internal ClusterProcess Cluster { get; } = new(nodes: 1);

        public async Task InitializeAsync()
        {
            await Cluster.StartAsync();
            await Cluster.EnableAuthAsync();
        }

        public async Task DisposeAsync() => await Cluster.DisposeAsync();
    }
}
