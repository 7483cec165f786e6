using Akka.Actor;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Identity;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Transport;

namespace AkkaRaft.Server;

/// <summary>Sends the protocol's messages to peers, and checks what arrives before the protocol sees it.</summary>
internal sealed class PeerTransport(
    RaftSettings settings, ServerContext server, IPeerDirectory directory, ServerJournal journal, DataDirectory? data)
{
    private readonly List<PeerMessage> _heldVotes = [];
    private Leadership? _lastHeard;
    private TimeSpan _lastHeardAt;
    private Leadership? _lost;

    public IPeerDirectory Directory => directory;

    public MessageFilter Filter { get; } = new(settings, server, directory);

    public FrameSizes FrameSizes { get; } = new(settings, server);

    public PeerFormats Formats { get; } = new(settings, server);

    /// <summary>The longest gap between the leader's messages, which shows how close a follower came to an election.</summary>
    public TimeSpan LongestContactGap { get; private set; }

    public StartCheck StartCheck
    {
        get => field ?? throw new InvalidOperationException("The server has not read its journal yet.");
        set;
    }

    public void Send(RaftMessage message)
    {
        var peerMessage = PeerMessage.Of(settings.ClusterId, message) with
        {
            Incarnation = journal.Incarnation,
            Start = StartCheck.Start,
            History = server.Protocol.History,
            IsUnheard = directory.IsUnheard(message.To),
            IsAtLoggedAddress = message is PreVote or RequestVote && directory.OutdatedOwnAddress() is null,
            FrameBytes = FrameSizes.Own,
            Version = FormatNeededFor(message),
            LatestFormat = ClusterFormat.Latest,
            TraceParent = server.Diagnostics.Traces.TraceParentOf(message),
        };
        server.Diagnostics.Sent(message);
        CrashPoint.Reached(CrashPoint.BeforeSend);
        directory.Tell(message.To, peerMessage, server.Self);
        CrashPoint.Reached(CrashPoint.AfterSend);
    }

    /// <summary>
    /// Whether every role must pass the message to the protocol, which checks its term (Raft paper, section 5.1) and sender.
    /// </summary>
    public bool ConcernsEveryRole(PeerMessage received) =>
        IsForEveryRole(received.Message)
        || received.Message.Term != server.CurrentTerm
        || received.History != server.Protocol.History
        || received.Incarnation != server.Protocol.Configuration.Incarnations.GetValueOrDefault(received.Message.From);

    /// <summary>Whether the protocol reads a message before it passes it to the role.</summary>
    private static bool IsForEveryRole(RaftMessage message) =>
        message is JoinRequest or JoinReply or PreVoteReply { ReceiverWasRemoved: true };

    public MessageReceived InputFor(PeerMessage received)
    {
        var message = received.Message;
        var now = server.Now;
        if (message is AppendEntries or InstallSnapshot)
        {
            NoteLeaderContact(new Leadership(message.From, message.Term), now);
        }

        return new MessageReceived(now, message)
        {
            Incarnation = received.Incarnation,
            History = received.History,
            LatestFormat = received.FormatOfSender,
        };
    }

    /// <summary>Tells the protocol if the connection to the leader has ended. That is a reason to start an election early.</summary>
    public IReadOnlyList<RaftInput> OnConnectionEnded(ConnectionEnded ended)
    {
        if (server.Protocol.Leader is not { } leader || leader == server.Id || !directory.RunsOnNode(leader, ended.Node))
        {
            return [];
        }

        // Akka.Remote reports a disconnect more than once.
        var lost = new Leadership(leader, server.CurrentTerm);
        if (_lost != lost)
        {
            _lost = lost;
            server.Logger.LosesLeader(server.CurrentTerm, leader);
        }

        return [new PeerDisconnected(server.Now, leader)];
    }

    public bool AcceptsFrom(PeerMessage peerMessage, IActorRef sender)
    {
        var message = peerMessage.Message;
        Formats.Record(peerMessage);
        if (!Filter.AcceptsFrom(peerMessage, sender, MayComeFromUnknownNode(message)))
        {
            return false;
        }

        directory.RecordContact(peerMessage, sender);
        FrameSizes.Record(peerMessage);
        return PassesStartCheck(peerMessage, sender);
    }

    /// <summary>
    /// Whether to accept the message from a non-member. The sender may be a new member that is not in this server's log yet, and an
    /// election may depend on it (dissertation, section 4.2.3). StartAcknowledged must be accepted too: until a peer sends it, that peer's
    /// other messages are ignored.
    /// </summary>
    private static bool MayComeFromUnknownNode(RaftMessage message) =>
        message is AppendEntries or InstallSnapshot or PreVote or RequestVote or TimeoutNow
            or StartAnnounced or StartAcknowledged or JoinRequest or JoinReply;

    /// <summary>
    /// Only the messages that carry a part of the log need the cluster's format. So a member that has gone back to an older build gets no
    /// entries, but can still be asked which format it reads.
    /// </summary>
    private int FormatNeededFor(RaftMessage message) => message is AppendEntries or InstallSnapshot or JoinReply
        ? ClusterFormat.NeededFor(server.Protocol.Configuration)
        : ClusterFormat.Base;

    private void NoteLeaderContact(Leadership sender, TimeSpan now)
    {
        var gap = now - _lastHeardAt;
        if (sender != _lastHeard)
        {
            LongestContactGap = TimeSpan.Zero;
        }
        else if (gap > LongestContactGap)
        {
            LongestContactGap = gap;
        }

        _lastHeard = sender;
        _lastHeardAt = now;
    }

    private bool PassesStartCheck(PeerMessage peerMessage, IActorRef sender)
    {
        var reception = StartCheck.Receive(peerMessage.Message, peerMessage.Incarnation, peerMessage.Start, peerMessage.History);
        data?.Promises.SaveInBackground();
        if (reception.Proof is { } proof)
        {
            server.Refuse(RefusalOfOutdated(proof));
        }

        if (reception.Reply is { } reply)
        {
            Send(reply);
        }

        if (!reception.IsInput)
        {
            ExplainUnansweredVote(peerMessage.Message);
            HoldOrReleaseVote(peerMessage, reception, sender);
        }

        return reception.IsInput;
    }

    /// <summary>The protocol does not see a request that the start check stops, so it cannot explain the silence.</summary>
    private void ExplainUnansweredVote(RaftMessage message)
    {
        if (message is RequestVote or PreVote)
        {
            server.Decisions?.Add(new Explanation(
                server.CurrentTerm,
                ExplanationKind.Vote,
                $"does not answer {message.From}'s {message.GetType().Name} yet: it first checks that neither has lost data"));
        }
    }

    /// <summary>Bans the directory, because the peer with the proof may be down at the next start. A region's node bans its own.</summary>
    private RaftConfigurationException RefusalOfOutdated(string proof) => data is not null
        ? DirectoryBan.Impose(data, DirectoryBan.Outdated(proof))
        : new RaftConfigurationException(
            "akka-raft.journal-plugin-id",
            $"'{settings.JournalPluginId}'",
            $"{proof}. The journal is an outdated copy. Restore the latest one. If there is none, move this one aside and start the server"
            + " with an empty journal: it gets its data from the other members. Writes that exist only on this server will be lost",
            new OutdatedCopyException(proof));

    /// <summary>
    /// Holds a RequestVote or its reply until the sender has answered <c>StartCheck</c>, because neither message is resent. A vote can
    /// arrive that early if this server did not know the sender's name or address at startup.
    /// </summary>
    private void HoldOrReleaseVote(PeerMessage peerMessage, Reception reception, IActorRef sender)
    {
        var from = peerMessage.Message.From;
        if (peerMessage.Message is RequestVote or RequestVoteReply && reception.Reply is StartAnnounced)
        {
            // Hold one message per member, and only one for all non-members, because a sender can claim any name.
            _heldVotes.RemoveAll(held => held.Message.From == from || !server.Protocol.Configuration.IsMember(held.Message.From));
            _heldVotes.Add(peerMessage);
            return;
        }

        // An answer must not release a late vote from a former data directory. That vote would cause the next question, forever.
        var vote = _heldVotes.Find(held => held.Message.From == from && held.Incarnation == peerMessage.Incarnation);
        if (vote is not null && StartCheck.IsAnsweredBy([from]))
        {
            server.Self.Tell(vote, sender);
            _heldVotes.Remove(vote);
        }
    }
}
