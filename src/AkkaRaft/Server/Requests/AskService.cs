using Akka.Actor;
using AkkaRaft.Client;
using AkkaRaft.Messages;
using AkkaRaft.Transport;

namespace AkkaRaft.Server;

/// <summary>
/// Serves the actors that ask without a client. It runs on the supervisor, so that each of them gets a reply even if the server fails.
/// </summary>
internal sealed class AskService(PendingAsks asks, BareMessages bareMessages)
{
    /// <summary>Returns whether the message was for this service. Try it last: it takes any unknown message for a bare command.</summary>
    public bool TryServe(object message, IActorRef sender)
    {
        switch (message)
        {
            case Raft.Request request:
                asks.OnRequest(request);
                return true;
            case AskMessage request:
                asks.OnRequest(request);
                return true;
            case Answers answers:
                asks.OnAnswers(answers);
                return true;
            case StatusAnswer answer:
                asks.OnStatus(answer);
                return true;
            case ActorIdentity answer:
                asks.Backlog.OnProbeAnswered(answer);
                return true;
            case CheckBacklog check:
                asks.Backlog.OnCheck(check);
                return true;
            case GroupTimer:
                asks.SendQueued();
                return true;
            case CheckAsks:
                asks.OnCheck();
                return true;
            case var bare when BareMessages.IsBare(bare):
                bareMessages.Reject(bare, sender);
                return true;
            default:
                return false;
        }
    }

    public void End() => asks.End();
}
