using System.Data.Common;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Persistence;
using AkkaRaft.Core;
using AkkaRaft.FileSystem;
using AkkaRaft.Hosting;
using AkkaRaft.Messages;
using AkkaRaft.Testing;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaRaft.Sharding.Tests;

/// <summary>A start that cannot finish ends in the same way for a single server and for a region, and unlocks the directory.</summary>
[Trait("Lane", "ci")]
public sealed class InterruptedStartTests
{
    private const string Stopped = "The actor system has stopped during the start";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_region_fails_its_start_if_the_system_terminates_during_the_replay(bool slowly)
    {
        await using var cluster = new RegionCluster();
        cluster.Configure = (region, node) => region.UseJournal(new BrokenJournal(isDown: false, slowly), cluster.DirectoryOf(node));

        Assert.Contains(Stopped, await cluster.RefusalAsync(1).WaitAsync(Eventually.Timeout));
        AssertUnlocked(cluster.DirectoryOf(1));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_server_fails_its_start_if_the_system_terminates_during_the_replay(bool slowly)
    {
        using var folder = new TemporaryFolder();
        await using var host = HostOf(new BrokenJournal(isDown: false, slowly), folder.Path, _ => new Wallet());

        var failure = await Assert.ThrowsAsync<RaftStartException>(() => host.StartAsync().WaitAsync(Eventually.Timeout));

        Assert.Contains(Stopped, failure.Message);
        AssertUnlocked(folder.Path);
    }

    [Fact]
    public async Task A_directory_that_is_locked_after_the_system_has_terminated_is_unlocked_again()
    {
        using var folder = new TemporaryFolder();
        await using var host = HostOf(new BrokenJournal(isDown: false), folder.Path, CreateAfterTermination);

        var failure = await Assert.ThrowsAsync<RaftStartException>(() => Task.Run(host.StartAsync).WaitAsync(Eventually.Timeout));

        Assert.Contains(Stopped, failure.Message);
        AssertUnlocked(folder.Path);

        static Wallet CreateAfterTermination(IServiceProvider services)
        {
            services.GetRequiredService<ActorSystem>().Terminate().Wait(Eventually.Timeout);
            return new Wallet();
        }
    }

    [Fact]
    public async Task A_stop_while_a_region_waits_for_its_journal_is_not_a_failure()
    {
        await using var cluster = new RegionCluster();
        cluster.Configure = (region, node) => region.UseJournal(new BrokenJournal(isDown: true), cluster.DirectoryOf(node));
        await cluster.LaunchAsync(1);

        await cluster.Hosts[1].StopAsync();

        Assert.False(cluster.ExitCode.Task.IsCompleted);
        AssertUnlocked(cluster.DirectoryOf(1));
    }

    [Fact]
    public async Task A_region_that_waits_for_its_journal_gives_each_caller_the_reason()
    {
        const string why = "it is waiting for its journal. The database is down";
        await using var cluster = new RegionCluster();
        cluster.Configure = (region, node) => region.UseJournal(new BrokenJournal(isDown: true), cluster.DirectoryOf(node));
        await cluster.LaunchAsync(1);
        var actor = cluster.Hosts[1].Services.GetRequiredService<IRequiredActor<IStateMachine>>().ActorRef;
        var request = new Raft.Propose(new ShardingEnvelope("ann", new Deposit(1m))) { CorrelationId = 7 };

        var command = await Assert.ThrowsAsync<ProposalRejectedException>(() => cluster[1].ProposeAsync("ann", new Deposit(1m)));
        var query = await Assert.ThrowsAsync<QueryFailedException>(() => cluster[1].QueryAsync("ann", new Balance()));
        var count = await Assert.ThrowsAsync<QueryFailedException>(() => cluster[1].CountAsync());
        var status = await cluster[1].StatusAsync();
        var dashboard = await actor.Ask<RegionAnswer>(new RegionRequest(), Eventually.Timeout);
        var bare = await actor.Ask<Raft.Rejected>(request.Command, Eventually.Timeout);
        var wrapped = await actor.Ask<Raft.Rejected>(request, Eventually.Timeout);

        Assert.All([command.Message, query.Message, count.Message, bare.Message, wrapped.Message], text => Assert.Contains(why, text));
        Assert.All([status, dashboard.Status], each => Assert.Contains(why, each.WaitReason));
        Assert.Equal(7, wrapped.CorrelationId);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cluster[1].WhenReadyAsync(new CancellationToken(canceled: true)));
    }

    private static TestHost HostOf(RaftJournal journal, string directory, Func<IServiceProvider, Wallet> wallet) => new(
        akka => akka.AddHocon("akka.stdout-loglevel = OFF", HoconAddMode.Prepend).WithRaft(wallet, raft =>
        {
            raft.ServerId = "a";
            raft.StartTimeout = 2 * Eventually.Timeout;
            raft.AddMembers("a=akka://app").UseJournal(journal, directory);
        }));

    private static void AssertUnlocked(string directory)
    {
        Assert.True(File.Exists(Path.Combine(directory, "lock")), "The start has ended before it locked the directory.");
        DirectoryLock.Take(directory).Dispose();
    }

    /// <summary>A journal whose database is down, or whose plugin terminates the actor system.</summary>
    private sealed class BrokenJournal(bool isDown, bool slowly = false)
        : RaftJournal("broken", SettingsOf(slowly ? typeof(SlowlyTerminatingPlugin) : typeof(TerminatingPlugin)), Config.Empty)
    {
        public override void Prepare(ServerId server)
        {
            if (isDown)
            {
                throw new RaftJournalException("The database is down.", new Outage());
            }
        }

        private static Config SettingsOf(Type plugin) => ConfigurationFactory.ParseString(
            $$"""broken { class = "{{plugin.FullName}}, AkkaRaft.Sharding.Tests", replay-filter.mode = fail }""");
    }

    private sealed class Outage : DbException
    {
        public override bool IsTransient => true;
    }

    internal class TerminatingPlugin : ReceiveActor
    {
        public TerminatingPlugin() => Receive<ReplayMessages>(replay => _ = Context.System.Terminate());
    }

    /// <summary>Prolongs the time in which the system refuses new actors, but has not terminated yet.</summary>
    internal sealed class SlowlyTerminatingPlugin : TerminatingPlugin
    {
        protected override void PostStop() => Thread.Sleep(TimeSpan.FromMilliseconds(500));
    }
}
