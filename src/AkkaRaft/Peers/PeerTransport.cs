using Akka.Actor;
using Akka.Event;

namespace AkkaRaft.Peers;

internal sealed class PeerTransport(RaftSettings settings, ServerCore server, PeerDirectory directory, JournalIdentity identity)
{
    private readonly LeaderContact _leaderContact = new();
    private readonly List<PeerMessage> _heldVotes = [];
    private StartCheck? _startCheck;
    private (ServerId Leader, Term Term)? _lost;

    public PeerDirectory Directory => directory;

    public MessageFilter Filter { get; } = new(settings, server, directory);

    public TimeSpan LongestContactGap => _leaderContact.LongestGap;

    public StartCheck StartCheck
    {
        get => _startCheck ?? throw new InvalidOperationException("The server has not read its journal yet.");
        set => _startCheck = value;
    }

    public void Send(RaftMessage message)
    {
        var peerMessage = new PeerMessage(settings.ClusterId, message)
        {
            Incarnation = identity.Incarnation,
            Start = StartCheck.Start,
            History = server.History,
            IsUnheard = directory.IsUnheard(message.To),
            TraceParent = server.Diagnostics.Traces.TraceParentOf(message),
        };
        server.Diagnostics.Sent(message);
        settings.Control?.Sent(message);
        CrashPoint.Reached(CrashPoint.BeforeSend);
        directory.Tell(message.To, peerMessage, server.Self);
        CrashPoint.Reached(CrashPoint.AfterSend);
    }

    /// <summary>The core applies the term rule (Raft paper, section 5.1) and the identity checks before any role.</summary>
    public bool ConcernsEveryRole(PeerMessage received) =>
        received.Message is JoinRequest or JoinReply
        || received.Message.Term != server.CurrentTerm
        || received.History != server.History
        || received.Incarnation != server.Configuration.Incarnations.GetValueOrDefault(received.Message.From);

    public void Deliver(PeerMessage peerMessage)
    {
        var message = peerMessage.Message;
        _leaderContact.RecordContact(message, server.Now);
        var received = new MessageReceived(server.Now, message) { Incarnation = peerMessage.Incarnation, History = peerMessage.History };
        if (RaftTracing.Read(peerMessage.TraceParent) is not { } trace)
        {
            server.Step(received);
            return;
        }

        // Attribute the writes of this step to the message's trace.
        server.Diagnostics.Traces.Begin([trace]);
        server.Step(received);
        server.Diagnostics.Traces.End();
    }

    public void OnConnectionEnded(ConnectionEnded ended)
    {
        if (server.Leader is { } leader && leader != server.Id && directory.IsOn(leader, ended.Node))
        {
            if (_lost != (leader, server.CurrentTerm))
            {
                // Akka.Remote reports a disconnect more than once.
                server.Log.LosesLeader(server.CurrentTerm, leader);
                _lost = (leader, server.CurrentTerm);
            }

            server.Step(new PeerDisconnected(server.Now, leader));
        }
    }

    public bool AcceptsFrom(PeerMessage peerMessage, IActorRef sender)
    {
        var message = peerMessage.Message;
        if (settings.Control?.Delays(peerMessage, sender, server.Self) == true
            || !Filter.AcceptsFrom(peerMessage, sender, MayComeFromStranger(message)))
        {
            return false;
        }

        directory.RecordContact(message.From, sender, peerMessage.IsUnheard);
        return PassesStartCheck(peerMessage, sender);
    }

    /// <summary>
    /// The entry that adds a server may not have arrived yet, and an election may depend on that server (dissertation, section 4.2.3).
    /// StartAcknowledged must pass too, because no other message from that server is accepted before it.
    /// </summary>
    private static bool MayComeFromStranger(RaftMessage message) =>
        message is AppendEntries or InstallSnapshot or PreVote or RequestVote or TimeoutNow
            or StartAnnounced or StartAcknowledged or JoinRequest or JoinReply;

    private bool PassesStartCheck(PeerMessage peerMessage, IActorRef sender)
    {
        var reception = StartCheck.Receive(peerMessage.Message, peerMessage.Incarnation, peerMessage.Start);
        if (reception.Proof is { } proof)
        {
            server.Failures.Refuse(
                "akka-raft.journal-plugin-id",
                $"'{settings.JournalPluginId}'",
                $"{proof}. The data directory is an outdated copy. Restore the latest one. If there is none, move this one"
                + " aside and start the server with an empty data directory: it gets its data from the other members. Writes that none of"
                + " them has are lost");
        }

        if (reception.Reply is { } reply)
        {
            Send(reply);
        }

        if (!reception.IsInput)
        {
            HoldOrReleaseVote(peerMessage, reception, sender);
        }

        return reception.IsInput;
    }

    /// <summary>A member whose name or address was unknown at our start has not been asked yet, and votes are sent only once.</summary>
    private void HoldOrReleaseVote(PeerMessage peerMessage, Reception reception, IActorRef sender)
    {
        var from = peerMessage.Message.From;
        if (peerMessage.Message is RequestVote or RequestVoteReply && reception.Reply is StartAnnounced)
        {
            // Keep one per member and one from a stranger, because any sender can claim a name.
            _heldVotes.RemoveAll(held => held.Message.From == from || !server.Configuration.IsMember(held.Message.From));
            _heldVotes.Add(peerMessage);
        }
        else if (_heldVotes.Find(held => held.Message.From == from) is { } vote && StartCheck.IsAnsweredBy([from]))
        {
            server.Self.Tell(vote, sender);
            _heldVotes.Remove(vote);
        }
    }
}

internal sealed record PeerMessage(string ClusterId, RaftMessage Message) : IRaftWireMessage, IDeadLetterSuppression
{
    /// <summary>Identifies the sender's data directory.</summary>
    public long Incarnation { get; init; }

    /// <summary>Identifies the sender's current run.</summary>
    public long Start { get; init; }

    public long History { get; init; }

    /// <summary>True if the sender's recent requests to this receiver got no reply.</summary>
    public bool IsUnheard { get; init; }

    public int Version { get; init; } = ProtocolVersion.Current;

    public string? TraceParent { get; init; }
}
