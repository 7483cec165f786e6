using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;

namespace AkkaRaft.Server;

/// <summary>Tells the sender of a command or query that it must be wrapped in a <see cref="Raft.Request"/>.</summary>
internal sealed class BareMessages(ServerId server, RaftServerLogger log)
{
    private long _count;

    /// <summary>
    /// Whether a message is taken for a command or query that was not wrapped. Replies and failures are never answered. Otherwise two
    /// actors could reject each other's rejections forever.
    /// </summary>
    public static bool IsBare(object message) => message is not (IRaftWireMessage or Status);

    public void Reject(object message, IActorRef sender)
    {
        const string advice = "Send a command as new Raft.Propose(command), and a query as new Raft.Query(query).";

        // The sender may be unable to read the reply, so log the advice too. Powers of two keep a flood of messages out of the log.
        _count++;
        if (long.IsPow2(_count))
        {
            log.BareMessage(message.GetType(), sender.Path, advice, _count);
        }

        var diagnostics = RequestDiagnostics.None with { Server = server };
        sender.Tell(new Raft.Rejected(RejectionReason.InvalidCommand, $"The message is not a Raft request. {advice}", diagnostics));
    }
}
