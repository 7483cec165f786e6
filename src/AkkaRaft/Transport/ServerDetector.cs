using Akka.Actor;
using Akka.Event;
using Akka.Remote;
using AkkaRaft.Settings;

namespace AkkaRaft.Transport;

/// <summary>
/// Finds out which connected nodes run a server, for actors that send requests without a client. Akka quarantines a watched node that
/// pauses. <see cref="Associations"/> lifts that only for these nodes, because the user's actors may rely on the quarantine of others.
/// </summary>
internal sealed class ServerDetector : ReceiveActor, IWithTimers
{
    /// <summary>
    /// How long to wait before asking again, if a node has no server. A node accepts connections before it has started its server, so one
    /// answer does not settle the question.
    /// </summary>
    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromSeconds(1);

    private readonly Endpoints _endpoints = new((ExtendedActorSystem)Context.System);
    private readonly Associations _associations;

    public ServerDetector(Associations associations)
    {
        _associations = associations;
        Receive<AssociatedEvent>(made => Ask(made.RemoteAddress));
        Receive<ActorIdentity>(OnIdentity);
        Receive<AskAgain>(again => AskIfConnected(again.Node));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        foreach (var node in _endpoints.Nodes)
        {
            Ask(node);
        }
    }

    /// <summary>
    /// Asks a node for the actor at <c>/user/raft</c>. A host whose state machines all have names has an actor at this path too.
    /// </summary>
    private void Ask(Address node)
    {
        if (_associations.LiftsQuarantines && !ClientAddress.IsAssigned(node))
        {
            Context.ActorSelection($"{node}{NamedSettings.PathOf(name: null)}").Tell(new Identify($"{node}"));
        }
    }

    // Without this check, the question would connect to a node that nobody needs.
    private void AskIfConnected(Address node)
    {
        if (_endpoints.ReaderFor(node) is not null)
        {
            Ask(node);
        }
    }

    private void OnIdentity(ActorIdentity identity)
    {
        if (identity.Subject is { } server)
        {
            _associations.NoteServer(server.Path.Address);
        }
        else if (identity.MessageId is string asked && Address.TryParse(asked, out var node))
        {
            Timers.StartSingleTimer(node, new AskAgain(node), AskAgainAfter);
        }
    }

    private sealed record AskAgain(Address Node) : IDeadLetterSuppression;
}
