using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote;
using Akka.Remote.Serialization;
using AkkaRaft.Core;
using AkkaRaft.Discovery;
using AkkaRaft.Serialization;
using AkkaRaft.Server;

namespace AkkaRaft;

/// <summary>
/// Starts Raft servers in actor systems. It has no instances, and is no static class, so that it can be the key of a server's actor in
/// Akka.Hosting's registry: <c>IRequiredActor&lt;Raft&gt;</c>.
/// </summary>
public sealed class Raft
{
    private static readonly Lazy<Config> Reference = new(ReadReference);

    private Raft()
    {
    }

    /// <summary>
    /// AkkaRaft's defaults, from its <c>reference.conf</c>: to be put behind a system's own configuration with <c>WithFallback</c>. Most of
    /// them are found without that; what Akka.Remote needs to connect again soon to a server that was lost is not.
    /// </summary>
    public static Config DefaultConfig => Reference.Value;

    /// <summary>Starts the server that the system's configuration describes under <c>akka-raft</c>, as <c>/user/raft</c>.</summary>
    /// <param name="system">The system, which is reached at the address that the configuration gives this server.</param>
    /// <param name="stateMachine">Makes an empty state machine; called for each run of the server.</param>
    /// <returns>
    /// What clients talk to. It keeps the server running and starts it again when it fails; stop it with <c>system.Stop</c>.
    /// </returns>
    /// <exception cref="RaftConfigurationException">The configuration is wrong.</exception>
    public static IActorRef Start(ActorSystem system, Func<IStateMachine> stateMachine) =>
        Start(system, stateMachine, SettingsOf(system));

    /// <summary>Starts a server with settings of the caller's; one system may run several under different names.</summary>
    /// <param name="system">The system, which is reached at the address that the settings give this server.</param>
    /// <param name="stateMachine">Makes an empty state machine; called for each run of the server.</param>
    /// <param name="settings">The server's settings.</param>
    /// <param name="name">The actor's name under <c>/user</c>; members' addresses must name it when it is not <c>raft</c>.</param>
    /// <returns>
    /// What clients talk to. It keeps the server running and starts it again when it fails; stop it with <c>system.Stop</c>.
    /// </returns>
    /// <exception cref="RaftConfigurationException">
    /// The system is reached at another address than the settings say, or a package that the journal needs is missing.
    /// </exception>
    public static IActorRef Start(ActorSystem system, Func<IStateMachine> stateMachine, RaftSettings settings, string name = "raft")
    {
        Prepare(system);
        IMemberDiscovery discovery;
        if (settings.Discovery == MemberDiscovery.Cluster)
        {
            (settings, discovery) = DiscoverByCluster(system, settings, $"/user/{name}");
        }
        else
        {
            CheckAddress(system, settings);
            discovery = new StaticDiscovery(settings.Members);
        }

        PluginPackages.Check(system, settings);

        // Loaded here: a system's defaults must not grow in two threads at once, as when the actors of several servers load it.
        Akka.Persistence.Persistence.Instance.Apply(system);
        var stateMachines = new StateMachineFactory(stateMachine, new PayloadCodec(system, settings.AllowJsonPayloads));
        return system.ActorOf(RaftSupervisor.PropsOf(settings, stateMachines, discovery), name);
    }

    /// <summary>Waits until a server has read its journal and is ready.</summary>
    /// <param name="raft">What <see cref="Start(ActorSystem, Func{IStateMachine})"/> returned.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="RaftConfigurationException">
    /// The journal is another server's or another cluster's; the server will not be started again.
    /// </exception>
    /// <exception cref="DataDamagedException">The journal or the snapshots are damaged; the server will not be started again.</exception>
    /// <exception cref="RulesUnsupportedException">The state machine's code is older than the active rules.</exception>
    public static async Task WhenStarted(IActorRef raft, CancellationToken cancellationToken = default)
    {
        var answer = await raft.Ask<object>(AwaitStarted.Instance, cancellationToken).ConfigureAwait(false);
        if (answer is ServerRefused refused)
        {
            throw refused.Cause;
        }
    }

    /// <summary>
    /// Stops a server. One that leads transfers leadership first, so that the cluster is not without a leader until it notices; that takes two
    /// election timeouts at most. Then it stops behind its last write; a journal that does not answer delays that by
    /// <c>akka-raft.max-write-stall</c> at most. Akka's own ways to stop an actor, or its system, lose writes that wait in the server.
    /// </summary>
    /// <param name="raft">What <see cref="Start(ActorSystem, Func{IStateMachine})"/> returned.</param>
    /// <param name="cancellationToken">Ends the wait, not the stopping.</param>
    public static async Task StopAsync(IActorRef raft, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(raft);
        var stopped = raft.WatchAsync(cancellationToken);
        raft.Tell(StopGracefully.Instance, ActorRefs.NoSender);
        await stopped.ConfigureAwait(false);
    }

    /// <summary>
    /// Tells when a server of this system comes to lead, and when it leads no more; what that means stands at
    /// <see cref="LeadershipEvent"/>. The same events are on the system's event stream. It begins with the present lead, if there is one,
    /// and ends when the server is stopped. A reader that is far behind misses the oldest events; the last ones are never lost.
    /// </summary>
    /// <param name="raft">What <see cref="Start(ActorSystem, Func{IStateMachine})"/> returned, in this system.</param>
    /// <param name="cancellationToken">Ends the stream.</param>
    public static async IAsyncEnumerable<LeadershipEvent> LeadershipAsync(
        IActorRef raft, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(raft);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var asked = raft.Ask<LeadershipFeed>(GetLeadershipFeed.Instance, over.Token);
        if (await Task.WhenAny(asked, raft.WatchAsync(over.Token)).ConfigureAwait(false) != asked)
        {
            await over.CancelAsync().ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
            yield break;
        }

        var feed = await asked.ConfigureAwait(false);
        await over.CancelAsync().ConfigureAwait(false);
        var events = feed.Subscribe();
        try
        {
            await foreach (var happened in events.Reader.ReadAllAsync(cancellationToken).ConfigureAwait(false))
            {
                yield return happened;
            }
        }
        finally
        {
            feed.Unsubscribe(events);
        }
    }

    internal static RaftSettings SettingsOf(ActorSystem system) => RaftSettings.From(SystemConfig.Of(system));

    /// <summary>Makes AkkaRaft's defaults and serializers known to a system that was made without them.</summary>
    internal static void Prepare(ActorSystem system)
    {
        if (!system.Settings.Config.HasPath("akka-raft.guarded-mailbox"))
        {
            system.Settings.InjectTopLevelFallback(DefaultConfig);
        }

        WarnOfLongGate(system);

        // A system remembers what it finds for a type, so this asks for the bound type and for none of those below it.
        if (system.Serialization.FindSerializerForType(typeof(IRaftWireMessage)) is not RaftMessageSerializer)
        {
            Bind(system, "akka-raft", new RaftMessageSerializer((ExtendedActorSystem)system), typeof(IRaftWireMessage), typeof(RaftEvent));
        }

        if (system.Serialization.FindSerializerForType(typeof(string)).Identifier == PayloadCodec.JsonSerializerId)
        {
            var settings = DefaultConfig.GetConfig("akka.actor.serialization-settings.primitive");
            var serializer = new PrimitiveSerializers((ExtendedActorSystem)system, settings);
            Bind(system, "primitive", serializer, typeof(string), typeof(int), typeof(long));
        }
    }

    /// <summary>Akka's own default is as long as a client tries: a request behind a restart would fail, and nobody knew why.</summary>
    private static void WarnOfLongGate(ActorSystem system)
    {
        // Not from the configuration: that has AkkaRaft's value by now, and remoting has read another.
        var timeout = system.Settings.Config.GetTimeSpan("akka-raft.client.timeout");
        if (((ExtendedActorSystem)system).Provider is IRemoteActorRefProvider { RemoteSettings.RetryGateClosedFor: var gate }
            && gate > timeout / 4)
        {
            system.Log.Warning(
                "{0} is {1}: so long no server is reached again that was lost, and requests are tried for {2} (akka-raft.client.timeout). "
                + "Put Raft.DefaultConfig behind the system's configuration, or set it to 500 ms.",
                "akka.remote.retry-gate-closed-for",
                SettingsReader.InWords(gate),
                SettingsReader.InWords(timeout));
        }
    }

    private static void Bind(ActorSystem system, string name, Akka.Serialization.Serializer serializer, params Type[] types)
    {
        system.Serialization.AddSerializer(name, serializer);
        foreach (var type in types)
        {
            system.Serialization.AddSerializationMap(type, serializer);
        }
    }

    /// <summary>The settings have ids alone: this server's address is that of its system, and the others' are to be found.</summary>
    private static (RaftSettings Settings, IMemberDiscovery Discovery) DiscoverByCluster(ActorSystem system, RaftSettings settings, string path)
    {
        var self = new RaftMember(settings.ServerId, RaftMember.AddressIn(((ExtendedActorSystem)system).Provider.DefaultAddress, path));
        var located = settings with { Members = [self, .. settings.Members.Where(member => member.Id != self.Id)] };
        return (located, new ClusterDiscovery(located, KnownServers.NodesOf(system, settings.DiscoveryRole), path));
    }

    private static void CheckAddress(ActorSystem system, RaftSettings settings)
    {
        var own = ActorPath.Parse(settings.Members.First(member => member.Id == settings.ServerId).ServerPath).Address;
        var actual = ((ExtendedActorSystem)system).Provider.DefaultAddress;
        if (own.HasGlobalScope && own != actual)
        {
            throw new RaftConfigurationException(
                "akka-raft.members",
                $"'{own}' for {settings.ServerId}",
                $"this actor system is reached at {actual}: one of the two is wrong");
        }
    }

    private static Config ReadReference()
    {
        using var stream = typeof(Raft).Assembly.GetManifestResourceStream("AkkaRaft.reference.conf")
            ?? throw new InvalidOperationException("reference.conf is missing from the assembly.");
        using var reader = new StreamReader(stream);
        return ConfigurationFactory.ParseString(reader.ReadToEnd());
    }

    /// <summary>
    /// What any actor may send to <c>/user/raft</c>, by <c>Ask</c> or <c>Tell</c>, from this system or, by <c>ActorSelection</c>, from
    /// another. Each request gets one <see cref="Reply"/>. A request is no part of a session: a command that is sent twice may apply twice.
    /// </summary>
    public abstract record Request : IRaftWireMessage
    {
        private protected Request()
        {
        }

        /// <summary>The cluster that is meant; a server of any other refuses the request. Empty: the server's, whichever that is.</summary>
        public string ClusterId { get; init; } = "";
    }

    /// <summary>
    /// Asks for a command to be replicated and applied. The reply is <see cref="Committed"/>, <see cref="Rejected"/> or
    /// <see cref="Indeterminate"/>; the last comes within <c>akka-raft.request-timeout</c> where no other does.
    /// </summary>
    /// <param name="Command">The command; its type needs a serializer that the servers have too. Texts, <c>int</c>, <c>long</c> and
    /// <c>byte[]</c> have one.</param>
    public sealed record Propose(object Command) : Request;

    /// <summary>Asks the state machine. The reply is <see cref="Answered"/> or <see cref="QueryFailed"/>.</summary>
    /// <param name="Question">What the state machine is asked; its type needs a serializer that the servers have too.</param>
    public sealed record Query(object Question) : Request
    {
        /// <summary>What the answer must know of, and who gives it; linearizable and the leader by default.</summary>
        public Consistency Consistency { get; init; }
    }

    /// <summary>Asks the server that gets it how it is. The reply is <see cref="StatusReply"/>, or <see cref="Rejected"/>.</summary>
    public sealed record Status : Request
    {
        /// <summary>
        /// Whether the state machine's digest is wanted; it is taken behind everything that waits to be applied.
        /// </summary>
        public bool WithDigest { get; init; }
    }

    /// <summary>The reply to a <see cref="Request"/>.</summary>
    public abstract record Reply : IRaftWireMessage
    {
        private protected Reply()
        {
        }
    }

    /// <summary>The command is committed, durable on a majority, and applied.</summary>
    /// <param name="Index">Its place in the log.</param>
    /// <param name="Result">What the state machine returned.</param>
    public sealed record Committed(LogIndex Index, object? Result) : Reply
    {
        /// <summary>
        /// Why <see cref="Result"/> is null though the state machine may have returned something: it has no serializer, or does not fit
        /// into a frame. Null where the result is the state machine's.
        /// </summary>
        public string? NoResult { get; init; }
    }

    /// <summary>The request was refused and changed nothing; a command entered no log and never will. It is safe to send it again.</summary>
    /// <param name="Reason">Why.</param>
    /// <param name="Message">Why, what would be right, and the facts, in a sentence.</param>
    /// <param name="Facts">What the server that refused knows of the cluster.</param>
    public sealed record Rejected(RejectionReason Reason, string Message, RequestFacts Facts) : Reply
    {
        /// <summary>Where the leader is reached, as far as the server knows; it may be sent the request.</summary>
        public string? LeaderAddress { get; init; }
    }

    /// <summary>The command may or may not be committed, now or later. Sent again, it may apply twice.</summary>
    /// <param name="Reason">Why it is not known.</param>
    /// <param name="Message">Why, and the facts, in a sentence.</param>
    /// <param name="Facts">What the server that replies knows of the cluster.</param>
    public sealed record Indeterminate(IndeterminateReason Reason, string Message, RequestFacts Facts) : Reply
    {
        /// <summary>Where the leader is reached, as far as the server knows.</summary>
        public string? LeaderAddress { get; init; }
    }

    /// <summary>The state machine has answered a query.</summary>
    /// <param name="Index">The last entry that the state machine had applied.</param>
    /// <param name="Result">What it answered.</param>
    public sealed record Answered(LogIndex Index, object? Result) : Reply;

    /// <summary>A query was not answered. It changed nothing, so it is safe to ask again.</summary>
    /// <param name="Reason">Why a server refused it, or null when none did.</param>
    /// <param name="Message">Why, what would be right, and the facts, in a sentence.</param>
    /// <param name="Facts">What the server that replies knows of the cluster.</param>
    public sealed record QueryFailed(RejectionReason? Reason, string Message, RequestFacts Facts) : Reply
    {
        /// <summary>Where the leader is reached, as far as the server knows.</summary>
        public string? LeaderAddress { get; init; }

        /// <summary>The query waited for a state that did not come in time; ask again to go on waiting.</summary>
        public bool TimedOut { get; init; }

        /// <summary>Asking again would fail again: the state machine cannot answer, or its answer cannot be told.</summary>
        public bool IsFinal { get; init; }
    }

    /// <summary>How the server is.</summary>
    /// <param name="Status">The status; <see cref="RaftStatus.Down"/> is set where the server does not run.</param>
    public sealed record StatusReply(RaftStatus Status) : Reply;
}
