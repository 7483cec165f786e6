using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.Links;

namespace AkkaRaft.Server;

/// <summary>Sends messages to other servers, and decides which of theirs go to the core.</summary>
internal sealed class PeerTransport(
    RaftSettings settings,
    IServerPort server,
    PeerDirectory directory,
    MessageFilter filter,
    JournalIdentity identity,
    FailureReporter failures,
    RaftServerLogger log)
{
    private readonly LeaderContact _leaderContact = new();

    private StartCheck? _startCheck;

    /// <summary>The leader whose connection was last said to have ended, and its term.</summary>
    private (ServerId Leader, Term Term)? _lost;

    /// <summary>This server.</summary>
    public ServerId Id => settings.ServerId;

    /// <summary>The longest time between two messages of the present leader.</summary>
    public TimeSpan LongestContactGap => _leaderContact.LongestGap;

    /// <summary>The check of this start: it begins once the journal is replayed.</summary>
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
        directory.Tell(message.To, server.Configuration, peerMessage, server.Self, server.Now);
        CrashPoint.Reached(CrashPoint.AfterSend);
    }

    /// <summary>Hands a message to the core, if it is for this server and its sender has passed the start check.</summary>
    public void OnMessage(PeerMessage peerMessage, IActorRef sender)
    {
        if (AcceptsFrom(peerMessage, sender))
        {
            var message = peerMessage.Message;
            _leaderContact.Heard(message, server.Now);
            var received = new MessageReceived(server.Now, message)
            {
                Incarnation = peerMessage.Incarnation, History = peerMessage.History,
            };
            if (RaftTracing.Read(peerMessage.TraceParent) is not { } trace)
            {
                server.Step(received);
                return;
            }

            // What the step has written, it has written of these entries.
            server.Diagnostics.Traces.Begin([trace]);
            server.Step(received);
            server.Diagnostics.Traces.End();
        }
    }

    /// <summary>The connection with a node has ended. It matters where the leader is on it; followers are asked anyway.</summary>
    public void OnConnectionEnded(ConnectionEnded ended)
    {
        if (server.Leader is { } leader && leader != Id && directory.IsOn(leader, server.Configuration, ended.Node))
        {
            if (_lost != (leader, server.CurrentTerm))
            {
                // Akka.Remote tells of it more than once.
                log.LosesLeader(server.CurrentTerm, leader);
                _lost = (leader, server.CurrentTerm);
            }

            server.Step(new PeerDisconnected(server.Now, leader));
        }
    }

    /// <summary>Takes note of a message, and says whether it goes to the core.</summary>
    public bool AcceptsFrom(PeerMessage peerMessage, IActorRef sender)
    {
        var message = peerMessage.Message;
        if (settings.Control?.Delays(peerMessage, sender, server.Self) == true
            || !filter.AcceptsFrom(peerMessage, sender, MayComeFromStranger(message)))
        {
            return false;
        }

        directory.Heard(message.From, server.Configuration, sender, peerMessage.IsUnheard, server.Now);
        return PassesStartCheck(peerMessage);
    }

    /// <summary>
    /// Whether the sender may be a server that is not in the configuration here. The entry that adds it may not have arrived yet, and
    /// without the votes of such servers no leader might be found (dissertation, section 4.2.3). Of its answers only that to a start
    /// announcement counts: without it no message of that server would be accepted.
    /// </summary>
    private static bool MayComeFromStranger(RaftMessage message) =>
        message is AppendEntries or InstallSnapshot or PreVote or RequestVote or TimeoutNow
            or StartAnnounced or StartAcknowledged or JoinRequest or JoinReply;

    private bool PassesStartCheck(PeerMessage peerMessage)
    {
        var reception = StartCheck.Receive(peerMessage.Message, peerMessage.Incarnation, peerMessage.Start);
        if (reception.Proof is { } proof)
        {
            failures.Refuse(
                "akka-raft.journal-plugin-id",
                $"'{settings.JournalPluginId}'",
                $"{proof}. The data directory is an older copy of itself. Put the latest one back. If there is none, move this one"
                + " aside and start the server with an empty data directory: it gets its data from the other members. Writes that none of"
                + " them has are lost");
        }

        if (reception.Reply is { } reply)
        {
            Send(reply);
        }

        return reception.IsInput;
    }
}
