using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests.Harness;

/// <summary>One server, s1, whose peers, clock and disk the test controls. Writes are durable only when the test says so.</summary>
internal sealed class Scene
{
    private long _issued;

    public Scene(PersistentState disk, ProtocolOptions? options = null, ClusterConfiguration? members = null, long incarnation = 0,
        long newHistory = 0, StateMachineProfile? stateMachine = null, Started? started = null, bool explains = false)
    {
        Core = new RaftServer(
            S1, members?.Members ?? [], disk, options ?? Settings, seed: 1, incarnation, newHistory, stateMachine, explains);
        Opening = Step(started is null ? new Started(Now) : started with { Now = Now });
    }

    public RaftServer Core { get; }

    public ProtocolView Server => Core.View;

    public TimeSpan Now { get; private set; } = TimeSpan.FromSeconds(1);

    /// <summary>The effects of the server's start.</summary>
    public IReadOnlyList<RaftEffect> Opening { get; }

    public static Scene Follower(int members = 3, long term = 1, ServerId? vote = null, long[]? log = null, ProtocolOptions? options = null) =>
        new(Disk(Members(members), term, vote, log ?? []), options);

    /// <summary>A follower that has just heard from the leader of its term.</summary>
    public static Scene FollowerOf(ServerId leader, int members = 3, long term = 1, long[]? log = null, ProtocolOptions? options = null)
    {
        var scene = Follower(members, term, vote: null, log, options);
        var last = scene.Server.LastLogIndex;
        scene.Receive(scene.Append(leader, last.Value, log is { Length: > 0 } ? log[^1] : 0, Nothing));
        return scene;
    }

    /// <summary>A server that has just asked for pre-votes in the given term.</summary>
    public static Scene PreCandidate(int members = 3, long term = 1, long[]? log = null, ProtocolOptions? options = null)
    {
        var scene = Follower(members, term, vote: null, log, options);
        scene.ElectionTimeout();
        return scene;
    }

    /// <summary>A candidate in the given term whose vote for itself is on disk.</summary>
    public static Scene Candidate(int members = 3, long term = 2, long[]? log = null, ProtocolOptions? options = null)
    {
        var scene = Follower(members, term - 1, vote: null, log, (options ?? Settings) with { PreVote = false });
        scene.ElectionTimeout();
        scene.DiskCatchesUp();
        return scene;
    }

    /// <summary>A leader in the given term whose first entry is only on its own disk.</summary>
    public static Scene Leader(int members = 3, long term = 2, long[]? log = null, ProtocolOptions? options = null)
    {
        var scene = Candidate(members, term, log, options);
        for (var voter = 2; scene.Server.Role != RaftRole.Leader && voter <= members; voter++)
        {
            scene.Receive(new RequestVoteReply(S(voter), S1, T(term), Granted: true));
        }

        scene.DiskCatchesUp();
        return scene;
    }

    /// <summary>A leader whose first entry has reached all followers.</summary>
    public static Scene SettledLeader(int members = 3, long term = 2, long[]? log = null, ProtocolOptions? options = null)
    {
        var scene = Leader(members, term, log, options);
        for (var follower = 2; follower <= members; follower++)
        {
            scene.Accept(S(follower), scene.Server.LastLogIndex.Value);
        }

        return scene;
    }

    /// <summary>A leader whose first entry is committed and applied everywhere.</summary>
    public static Scene ReadyLeader(int members = 3, long term = 2, long[]? log = null, ProtocolOptions? options = null)
    {
        var scene = SettledLeader(members, term, log, options);
        scene.HeartbeatTimeout();
        for (var follower = 2; follower <= members; follower++)
        {
            scene.Accept(S(follower), scene.Server.LastLogIndex.Value);
        }

        scene.Apply();
        return scene;
    }

    /// <summary>A follower that has just heard from the leader of its term, s2, and has applied all committed entries.</summary>
    public static Scene ReadyFollower(int members = 3, long term = 1, long[]? log = null, long commit = 0, ProtocolOptions? options = null)
    {
        var scene = Follower(members, term, vote: null, log, options);
        var last = scene.Server.LastLogIndex;
        scene.Receive(scene.Append(S2, last.Value, log is { Length: > 0 } ? log[^1] : 0, Nothing, commit));
        scene.Apply();
        return scene;
    }

    public IReadOnlyList<RaftEffect> Step(RaftInput input)
    {
        var effects = Core.Step(input);
        foreach (var persist in effects.OfType<Persist>())
        {
            Assert.Equal(_issued + 1, persist.Sequence);
            _issued = persist.Sequence;
        }

        return effects;
    }

    public IReadOnlyList<RaftEffect> Receive(RaftMessage message) => Step(new MessageReceived(Now, message));

    public IReadOnlyList<RaftEffect> Receive(RaftMessage message, long incarnation, long history = 0) =>
        Step(new MessageReceived(Now, message) { Incarnation = incarnation, History = history });

    /// <summary>The state machine has applied all committed entries.</summary>
    public IReadOnlyList<RaftEffect> Apply() => Step(new Applied(Now, Server.CommitIndex));

    public IReadOnlyList<RaftEffect> Change(long request, params MemberChange[] changes) =>
        Step(new ChangeMembers(Now, R(request), changes, Forwarded: false));

    public IReadOnlyList<RaftEffect> Transfer(long request, ServerId? target = null) =>
        Step(new TransferLeadership(Now, R(request), target, Forwarded: false));

    public IReadOnlyList<RaftEffect> DiskIsFull(bool isFull = true) => Step(new DiskSpaceChanged(Now, isFull));

    public IReadOnlyList<RaftEffect> Propose(params long[] requests) =>
        Step(new Propose(Now, [.. requests.Select(request => new Proposal(R(request), Put($"value {request}"), Forwarded: false))]));

    public IReadOnlyList<RaftEffect> Read(long request) => Step(new Read(Now, R(request), Forwarded: false));

    /// <summary>Everything written so far is durable.</summary>
    public IReadOnlyList<RaftEffect> DiskCatchesUp() => Step(new Persisted(Now, _issued));

    public void Pass(double milliseconds) => Now += TimeSpan.FromMilliseconds(milliseconds);

    public IReadOnlyList<RaftEffect> ElectionTimeout()
    {
        Now += Server.Options.ElectionTimeoutMax;
        return Step(new TimerElapsed(Now, RaftTimer.Election));
    }

    public IReadOnlyList<RaftEffect> HeartbeatTimeout()
    {
        Now += Server.Options.HeartbeatInterval;
        return Step(new TimerElapsed(Now, RaftTimer.Heartbeat));
    }

    public IReadOnlyList<RaftEffect> CommitNoticeTimeout() => Step(new TimerElapsed(Now, RaftTimer.CommitNotice));

    public AppendEntries Append(
        ServerId leader,
        long prevIndex,
        long prevTerm,
        IReadOnlyList<LogEntry> entries,
        long commit = 0,
        long? term = null,
        long round = 1) =>
        new(leader, S1, term is { } given ? T(given) : Server.CurrentTerm, I(prevIndex), T(prevTerm), entries, I(commit), round)
        {
            LeaderApplied = I(commit),
        };

    /// <summary>A follower acknowledges up to an index. By default it replies to the leader's latest round.</summary>
    public IReadOnlyList<RaftEffect> Accept(ServerId follower, long match, long round = 1) =>
        Receive(new AppendEntriesReply(follower, S1, Server.CurrentTerm, round, true, I(match), I(0), I(0), T(0)));

    public IReadOnlyList<RaftEffect> Refuse(ServerId follower, long rejected, long hint, long conflictTerm, long round = 1) =>
        Receive(new AppendEntriesReply(follower, S1, Server.CurrentTerm, round, false, I(0), I(rejected), I(hint), T(conflictTerm)));
}
