using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Messages;
using AkkaRaft.TestKit;
using AkkaRaft.Tests.Client;

namespace AkkaRaft.Tests.Server.Peers;

/// <summary>Messages that a server must ignore.</summary>
public sealed class UnknownNodeTests : RaftTestKit
{
    [Fact]
    public async Task Messages_from_another_cluster_from_unknown_nodes_and_for_others_are_dropped_and_counted()
    {
        var leader = await AwaitLeader();
        var follower = Servers.First(server => server != leader);
        var high = Status(leader).Term.Next.Next;
        var before = Status(follower);
        PeerMessage[] strange =
        [
            PeerMessage.Of("another", Vote(leader, follower, high)),
            PeerMessage.Of("spec", new RequestVoteReply(new ServerId("unknown"), follower, high, true)),
            PeerMessage.Of("spec", Vote(follower, follower, high)),
            PeerMessage.Of("spec", Vote(leader, leader, high)),
        ];
        var server = Sys.ActorSelection(RaftOf(follower).Path / "server");
        foreach (var message in strange)
        {
            server.Tell(message);
        }

        var request = new ProposeRequest(new Command(17, "", default)) { Id = 1 };
        server.Tell(new ClientMessage(request) { Forwarding = new Forwarding("another", leader, follower) }, TestActor);
        await Await(() => Status(follower).DroppedMessages == 5, "five messages to be dropped", within: TimeSpan.FromMilliseconds(1));

        Assert.Equal(before.Term, Status(follower).Term);
        ExpectNoMsg(0);
    }

    [Fact]
    public async Task A_late_vote_from_a_former_data_directory_causes_one_question_and_is_ignored()
    {
        var leader = await AwaitLeader();
        var (receiver, sender) = (Servers.First(server => server != leader), Servers.Last(server => server != leader));
        await AwaitConvergence();
        var term = Status(receiver).Term;
        var vote = new RequestVoteReply(sender, receiver, term.Next, Granted: false);
        var late = PeerMessage.Of("spec", vote) with { Incarnation = Status(sender).Incarnation + 1 };

        // This rule only counts. Its limit ends an endless exchange, in which virtual time would not advance.
        var questions = 0;
        Network.Drop<StartAnnounced>(when: _ => ++questions > 10);
        Sys.ActorSelection(RaftOf(receiver).Path / "server").Tell(late);
        await Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(1, questions);
        Assert.Equal(term, Status(receiver).Term);
    }

    [Theory]
    [InlineData(ClusterFormat.Base - 1)]
    [InlineData(ClusterFormat.Latest + 1)]
    public async Task A_message_in_another_version_of_the_protocol_is_dropped(int version)
    {
        var leader = await AwaitLeader();
        var follower = Servers.First(server => server != leader);
        var server = Sys.ActorSelection(RaftOf(follower).Path / "server");
        var status = Status(leader);
        var vote = PeerMessage.Of("spec", Vote(leader, follower, status.Term)) with { Incarnation = status.Incarnation };
        server.Tell(vote);
        await Advance(TimeSpan.FromMilliseconds(1));
        Assert.Equal(0, Status(follower).DroppedMessages);

        server.Tell(vote with { Version = version });

        await Await(() => Status(follower).DroppedMessages == 1, "the message to be dropped", within: TimeSpan.FromMilliseconds(1));
    }

    [Fact]
    public async Task A_client_cannot_propose_the_entries_of_the_protocol()
    {
        var leader = await AwaitLeader();
        var last = Status(leader).LastLogIndex;
        EntryPayload[] entries =
            [
                NoOp.Instance, new TimeEntry(TimedPart.StateMachine, TimeSpan.FromDays(1)),
                new ConfigurationChange(ClusterConfiguration.Of(leader)),
            ];

        RaftOf(leader).Tell(new ClientMessage([.. entries.Select(entry => new ProposeRequest(entry))]), TestActor);

        var answers = ExpectMsg<Answers>(TimeSpan.FromSeconds(10)).Items;
        await AwaitConvergence();
        Assert.Equal(3, answers.Count(answer => answer is FailureAnswer { Failure: Rejection { Reason: RejectionReason.InvalidCommand } }));
        Assert.Equal(last, Status(leader).LastLogIndex);
    }

    [Fact]
    public async Task A_server_that_finds_an_invariant_violated_stays_down_and_the_others_continue()
    {
        var leader = await AwaitLeader();
        var (victim, other) = (Servers.First(server => server != leader), Servers.Last(server => server != leader));
        await AwaitConvergence();
        var secondLeader = new AppendEntries(other, victim, Status(leader).Term, LogIndex.Zero, Term.Zero, [], LogIndex.Zero, 1);
        var message = PeerMessage.Of("spec", secondLeader) with { Incarnation = Status(other).Incarnation };

        Sys.ActorSelection(RaftOf(victim).Path / "server").Tell(message);
        await Await(() => Status(victim).DownReason is not null, "the server to stop");
        await Advance(TimeSpan.FromSeconds(10));

        Assert.Contains("both lead this term", Status(victim).DownReason);
        Assert.DoesNotContain("restarted", Status(victim).DownReason);
        var proposal = Propose(leader, "the others continue");
        await AwaitAnswer(proposal);
        Assert.True(proposal.Succeeded);
    }

    [Fact]
    public async Task A_poison_pill_and_a_kill_are_ignored()
    {
        var leader = await AwaitLeader();
        var raft = RaftOf(leader);
        foreach (var path in new[] { raft.Path, raft.Path / "server", raft.Path / "server" / "state-machine" })
        {
            var actor = await Sys.ActorSelection(path).ResolveOne(TimeSpan.FromSeconds(30));
            actor.Tell(PoisonPill.Instance);
            actor.Tell(Kill.Instance);
        }

        var proposal = Propose(leader, "still here");
        await AwaitAnswer(proposal);

        Assert.True(proposal.Succeeded);
        Assert.Equal(leader, await AwaitLeader());
    }

    [Fact]
    public async Task A_command_in_json_that_names_a_type_is_rejected_before_the_log_and_nothing_is_built()
    {
        var leader = await AwaitLeader();
        var json = System.Text.Encoding.UTF8.GetBytes($$"""{"$type":"{{typeof(Tripwire).AssemblyQualifiedName}}"}""");

        RaftOf(leader).Tell(new ClientMessage([new ProposeRequest(new Command(1, "", json)) { Id = 7 }]), TestActor);
        var answer = Assert.Single(ExpectMsg<Answers>(TimeSpan.FromSeconds(10)).Items);

        Assert.Equal(RejectionReason.Unreadable, Assert.IsType<Rejection>(Assert.IsType<FailureAnswer>(answer).Failure).Reason);
        await Advance(TimeSpan.FromSeconds(1));
        Assert.DoesNotContain(Journal(leader).Entries, entry => entry.Payload is Command);
        Assert.Equal(0, Tripwire.Built);
    }

    [Fact]
    public async Task A_command_larger_than_the_limit_is_rejected_before_the_log()
    {
        var leader = await AwaitLeader();
        var last = Status(leader).LastLogIndex;

        var proposal = Propose(leader, new string('x', 1024 * 1024));
        await AwaitAnswer(proposal);

        Assert.Equal(RejectionReason.TooLarge, Assert.IsType<Rejection>(proposal.Failure).Reason);
        Assert.Equal(last, Status(leader).LastLogIndex);
    }

    [Fact]
    public async Task A_journal_of_another_cluster_is_refused_and_the_server_is_not_started_again()
    {
        await AwaitLeader();
        var settings = RaftSettings.From(Akka.Configuration.ConfigurationFactory.ParseString(
            "akka-raft { cluster-id = another, server-id = node1, journal-plugin-id = \"akka-raft-testkit.journal.node1\" }")
            .WithFallback(Sys.Settings.Config));
        await Crash(Servers[0]);

        var raft = Raft.Start(Sys, () => new Counter(), settings with { ClusterId = "another" }, "other");
        var refusal = await Assert.ThrowsAsync<RaftConfigurationException>(() => Raft.WhenStarted(raft));

        Assert.Equal("akka-raft.cluster-id", refusal.Key);
        Assert.Contains("'spec'", refusal.Message);
    }

    private static RequestVote Vote(ServerId from, ServerId to, Term term) => new(from, to, term, new LogIndex(99), term, false);
}

/// <summary>Detects when a payload that names this type causes it to be instantiated.</summary>
public sealed class Tripwire
{
    /// <summary>Called by a deserializer that instantiates any type that a payload names.</summary>
    public Tripwire() => Built++;

    /// <summary>How many instances were created.</summary>
    public static int Built { get; private set; }
}
