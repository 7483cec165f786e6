using Akka.Actor;
using Akka.Event;
using Akka.Hosting;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.Hosting;
using AkkaRaft.Server;
using AkkaRaft.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaRaft.Tests.Hosting;

/// <summary>How a host reports wrong options and failures.</summary>
[Trait("Lane", "ci")]
public sealed class HostFailureTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("akkaraft-host-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public Task An_error_names_the_properties_that_were_set() => AssertRefusedOnceAsync(
        NodeWith(raft => raft.ServerId = "b"), "RaftServerOptions.ServerId is 'b', but RaftServerOptions.Members has only a.");

    [Fact]
    public Task An_error_names_the_key_that_was_set_in_HOCON() => AssertRefusedOnceAsync(
        NodeWith(raft => raft.ServerId = null, "akka-raft.server-id = b"), "akka-raft.server-id is 'b', but RaftServerOptions.Members");

    [Fact]
    public Task A_remedy_is_written_as_code() => AssertRefusedOnceAsync(
        NodeWith(raft => raft.AddMembers("b")), "only with RaftServerOptions.Discovery = MemberDiscovery.Cluster.");

    [Fact]
    public Task A_server_without_a_journal_is_refused_with_the_package_to_add() => AssertRefusedOnceAsync(
        new TestHost(akka => akka.WithRaft<Tally>(raft => raft.AddMembers("a=akka://app").ServerId = "a")), "AkkaRaft.Journal.Sqlite");

    [Fact]
    public async Task A_wrong_client_option_is_named()
    {
        await using var node = new TestHost(akka => akka.WithRaftClient(client => client.Timeout = TimeSpan.Zero));
        await node.StartAsync();

        Assert.StartsWith("RaftClientOptions.Timeout is ", Assert.Throws<RaftStartException>(() => node.Client).Message);
    }

    [Fact]
    public async Task A_long_election_timeout_raises_the_settings_that_must_not_be_shorter()
    {
        await using var node = NodeWith(raft => raft.ElectionTimeoutMax = TimeSpan.FromSeconds(4));
        await node.StartAsync();

        Assert.Equal(TimeSpan.FromSeconds(4), RaftSettings.Of(node.Services.GetRequiredService<ActorSystem>()).ReconnectAfter);
    }

    [Fact]
    public async Task A_violated_invariant_sets_the_exit_code_and_leaves_other_actors_running()
    {
        await using var node = NodeWith(_ => { });

        await ViolateInvariantAsync(node);

        Assert.Equal(1, await node.ExitCode);
        Assert.Contains("two leaders", (await node.StatusAsync()).DownReason);
        Assert.False(node.IsStopping);
    }

    [Fact]
    public async Task A_violated_invariant_stops_the_host_if_the_options_say_so()
    {
        await using var node = NodeWith(raft => raft.StopHostOnFailure = true);

        await ViolateInvariantAsync(node);

        Assert.Equal(1, await node.ExitCode);
        await Eventually.IsTrueAsync("the host to stop", () => Task.FromResult(node.IsStopping));
    }

    [Fact]
    public async Task A_repeated_line_of_remoting_is_logged_once_until_the_table_is_full()
    {
        await using var node = new TestHost(_ => { });
        await node.StartAsync();
        var log = node.Services.GetRequiredService<ActorSystem>().Log;

        // The table has only hashes, so two lines may share an entry.
        foreach (var peer in (int[])[0, 0, 0, .. Enumerable.Range(1, RepeatedEntries.MaxEntries + 10), 0])
        {
            log.Warning("AssociationError [{0}]", peer);
        }

        log.Warning("the last line");
        await node.PrintsAsync("the last line");
        Assert.Equal(2, node.Printed.Count(line => line.Contains("AssociationError [0]")));
    }

    [Fact]
    public async Task The_line_about_a_node_that_stays_quarantined_is_logged_once()
    {
        await using var node = new TestHost(_ => { });
        await node.StartAsync();
        var log = node.Services.GetRequiredService<ActorSystem>().Log;

        for (var heartbeat = 0; heartbeat < 10; heartbeat++)
        {
            log.Info("Quarantined address [{0}] is still unreachable", "akka.tcp://app@127.0.0.1:1");
        }

        log.Warning("the last line");
        await node.PrintsAsync("the last line");
        Assert.Single(node.Printed, line => line.Contains("Quarantined address"));
    }

    private static async Task ViolateInvariantAsync(TestHost node)
    {
        await node.StartAsync();
        node.Services.GetRequiredService<IRequiredActor<Raft>>().ActorRef
            .Tell(new ServerRefused(new InvariantViolationException("two leaders")));
    }

    private static async Task AssertRefusedOnceAsync(TestHost node, string words)
    {
        await using (node)
        {
            var refusal = await Assert.ThrowsAsync<RaftStartException>(node.StartAsync);

            Assert.Contains(words, refusal.Message);
            Assert.DoesNotContain('\n', refusal.Message);
            Assert.Single(node.Printed, line => line.Contains(words));
        }
    }

    private TestHost NodeWith(Action<RaftServerOptions> change, string hocon = "akka.loglevel = INFO") => new(
        akka => akka.AddHocon(hocon, HoconAddMode.Prepend).WithRaft(_ => new Tally(new Step(1)), raft =>
        {
            raft.ServerId = "a";
            change(raft.AddMembers("a=akka://app").UseFileJournal(_folder));
        }));
}
