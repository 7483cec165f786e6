using Akka.Actor;
using AkkaRaft.Core.Identity;
using AkkaRaft.Settings;
using AkkaRaft.Transport;

namespace AkkaRaft.Client;

/// <summary>Starts a <see cref="ClientActor"/>, and passes the calls of one client to it.</summary>
internal sealed class ClientActorRoute : ICallRoute
{
    private static long _clients;

    private readonly ActorSystem _system;
    private readonly string? _stateMachine;
    private readonly KnownLeader _leader;
    private readonly CallQueue _calls = new();

    public ClientActorRoute(ActorSystem system, RaftClientSettings settings, IReadOnlyList<string> contactPaths, IServerNodes? nodes)
    {
        _system = system;
        _stateMachine = settings.StateMachine;

        // A history counts as gone only after a reconnect and several probes have had their chance.
        var timeout = TimeSpan.FromTicks(Math.Max(settings.ReconnectAfter.Ticks, 3 * settings.ProbeInterval.Ticks));
        _leader = new KnownLeader(new HistoryChoice(timeout, settings.Home));
        var props = Props.Create(() => new ClientActor(settings, contactPaths, nodes, _leader, _calls)).WithDispatcher(settings.Dispatcher);
        Actor = system.ActorOf(props, $"raft-client-{Interlocked.Increment(ref _clients)}");
    }

    public long History => _leader.History;

    public int Format => _leader.Format;

    public IActorRef Actor { get; }

    public static string PathOf(string contactPoint, string? name)
    {
        var path = NodeAddress.Normal(new RaftMember(default, NamedSettings.WithPath(contactPoint, name)).ContactPath);
        return ActorPath.TryParse(path, out _)
            ? path
            : throw new ArgumentException(
                $"'{contactPoint}' is not a contact point. Use the form akka.tcp://raft@127.0.0.1:5001/user/raft.", nameof(contactPoint));
    }

    public string PathOf(string contactPoint) => PathOf(contactPoint, _stateMachine);

    public bool TryAdd(Call call) => _calls.TryAdd(call, Actor);

    public void Dispose()
    {
        _calls.Close();
        _system.Stop(Actor);
    }
}
