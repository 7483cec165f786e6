using Akka.Actor;
using Akka.Event;

namespace AkkaRaft.Server;

/// <summary>Remembers whether a server has started or was refused, and tells the hosts that wait for either.</summary>
internal sealed class StartOutcome
{
    private readonly List<IActorRef> _awaitingStart = [];
    private readonly List<IActorRef> _awaitingRefusal = [];

    /// <summary><see cref="ServerStarted"/> or <see cref="ServerRefused"/>. Null until the first start has ended.</summary>
    private object? _outcome;

    public bool HasStarted => _outcome is ServerStarted;

    /// <summary>Answers once the first start has ended, either way.</summary>
    public void AwaitStart(IActorRef host)
    {
        if (_outcome is null)
        {
            _awaitingStart.Add(host);
        }
        else
        {
            host.Tell(_outcome);
        }
    }

    /// <summary>Answers once the server is refused, which may be long after its start.</summary>
    public void AwaitRefusal(IActorRef host)
    {
        if (_outcome is ServerRefused)
        {
            host.Tell(_outcome);
        }
        else
        {
            _awaitingRefusal.Add(host);
        }
    }

    public void Announce(object outcome)
    {
        _outcome = outcome;
        _awaitingStart.ForEach(waiting => waiting.Tell(outcome));
        _awaitingStart.Clear();
    }

    public void AnnounceRefusal(ServerRefused refusal)
    {
        Announce(refusal);
        _awaitingRefusal.ForEach(waiting => waiting.Tell(refusal));
        _awaitingRefusal.Clear();
    }
}

internal sealed record AwaitStarted;

internal sealed record AwaitRefusal : IDeadLetterSuppression;
