using System.Text.RegularExpressions;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Server.Peers;
using AkkaRaft.Server.Protocol;
using AkkaRaft.Testing;

namespace AkkaRaft.Tests.Server;

/// <summary>
/// A behavior of <c>RaftActor</c> drops each message of the current term that it does not list. The simulator delivers everything, so it
/// would not notice a missing line there. These tests read the lists, and give the core whatever they lack.
/// </summary>
public sealed class RoleListTests
{
    private const long History = 1;

    private static readonly ServerId Self = new("s1");
    private static readonly ServerId Peer = new("s2");
    private static readonly ServerId[] All = [Self, Peer, new("s3")];
    private static readonly TimeSpan Later = TimeSpan.FromMinutes(1);

    private static readonly ClusterConfiguration Members =
        new(All, [], [], [], [], All.Select(id => KeyValuePair.Create(id, 1L))) { History = History };

    public static TheoryData<RaftRole> Roles => [.. Enum.GetValues<RaftRole>()];

    [Theory]
    [MemberData(nameof(Roles))]
    public void The_core_ignores_each_message_that_the_role_drops(RaftRole role)
    {
        var dropped = MessagesIn(CoreAs(role).View.CurrentTerm)
            .Where(message => !Lists(role, $"PeerMessage<{message.GetType().Name}>") && !PeerTransport.IsForEveryRole(message))
            .ToList();

        Assert.NotEmpty(dropped);
        Assert.All(dropped, message => AssertIgnored(role, Received(message)));
    }

    [Theory]
    [MemberData(nameof(Roles))]
    public void The_core_ignores_each_timer_that_the_role_drops(RaftRole role)
    {
        TimerTick[] ticks = [new ElectionTimeout(Later), new HeartbeatDue(Later), new CommitNoticeDue(Later)];
        var dropped = ticks.Where(tick => !Lists(role, tick.GetType().Name));

        Assert.All(dropped, tick => AssertIgnored(role, new TimerElapsed(Later, tick.Timer)));
    }

    [Fact]
    public void There_is_a_sample_of_each_message_that_a_role_can_get()
    {
        // The start check answers the first two, and every role passes on the others.
        Type[] others = [typeof(StartAnnounced), typeof(StartAcknowledged), typeof(JoinRequest), typeof(JoinReply)];
        var all = typeof(RaftMessage).Assembly.GetTypes().Where(type => type.IsSubclassOf(typeof(RaftMessage)));

        Assert.Empty(all.Except(others).Except(MessagesIn(Term.Zero).Select(message => message.GetType())));
    }

    /// <summary>Each sample has the values that a role is most likely to act on.</summary>
    private static RaftMessage[] MessagesIn(Term term) =>
    [
        new AppendEntries(Peer, Self, term, LogIndex.Zero, Term.Zero, [], LogIndex.Zero, 1),
        new AppendEntriesReply(Peer, Self, term, 1, Success: true, LogIndex.Zero, LogIndex.Zero, LogIndex.Zero, Term.Zero),
        new InstallSnapshot(Peer, Self, term, new SnapshotMetadata(new LogIndex(9), term, Members, 1, ""), 0, new byte[1], 1),
        new InstallSnapshotReply(Peer, Self, term, new LogIndex(9), 1, true, 1),
        new PreVote(Peer, Self, term, new LogIndex(9), term),
        new PreVoteReply(Peer, Self, term, term, Granted: true),
        new PreVoteReply(Peer, Self, term, term, Granted: false) { ReceiverWasRemoved = true },
        new RequestVote(Peer, Self, term, new LogIndex(9), term, LeadershipTransfer: true),
        new RequestVoteReply(Peer, Self, term, Granted: true),
        new TimeoutNow(Peer, Self, term),
        new ReadIndexRequest(Peer, Self, term, 1),
        new ReadIndexReply(Peer, Self, term, 1, LogIndex.Zero),
    ];

    private static bool Lists(RaftRole role, string type)
    {
        var source = File.ReadAllText(Path.Combine(Checkout.Root, "src/AkkaRaft/Server/RaftActor.cs"));
        var behavior = Regex.Match(source, $@"private void {role}\(\)(.*?)CommandAny", RegexOptions.Singleline);
        Assert.True(behavior.Success, $"RaftActor has no behavior {role}.");
        return behavior.Value.Contains($"Command<{type}>", StringComparison.Ordinal);
    }

    private static void AssertIgnored(RaftRole role, RaftInput input)
    {
        var core = CoreAs(role);
        var before = Describe(core);

        Assert.Empty(core.Step(input));
        Assert.Equal(before, Describe(core));

        static string Describe(RaftServer core) =>
            $"{core.View.Role} {core.View.CurrentTerm} {core.View.VotedFor} {core.View.Leader} {core.View.CommitIndex} {core.View.UnhealthyReasons}"
            + $" {core.View.ElectionDeadline}";
    }

    private static MessageReceived Received(RaftMessage message) => new(Later, message) { Incarnation = 1, History = History };

    private static RaftServer CoreAs(RaftRole role)
    {
        var disk = new PersistentState();
        disk.Replay(new Bootstrapped(Members));
        disk.Replay(new TermAndVote(new Term(1), null, History));
        var core = new RaftServer(Self, All, disk, new RaftOptions(), seed: 1, incarnation: 1, newHistory: 2);
        Func<RaftInput>[] election =
        [
            () => new TimerElapsed(Later, RaftTimer.Election),
            () => Received(new PreVoteReply(Peer, Self, core.View.CurrentTerm, core.View.CurrentTerm, Granted: true)),
            () => Received(new RequestVoteReply(Peer, Self, core.View.CurrentTerm, Granted: true)),
        ];
        core.Step(new Started(TimeSpan.Zero));
        foreach (var next in election.TakeWhile(_ => core.View.Role != role))
        {
            foreach (var write in core.Step(next()).OfType<Persist>().ToList())
            {
                core.Step(new Persisted(Later, write.Sequence));
            }
        }

        Assert.Equal(role, core.View.Role);
        return core;
    }
}
