using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote;
using Akka.Remote.Serialization;
using Akka.Util;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.Messages;
using AkkaRaft.Replay;
using AkkaRaft.Server;
using AkkaRaft.Settings;
using AkkaRaft.StateMachines;
using AkkaRaft.Transport;
using AkkaRaft.Wire;

namespace AkkaRaft;

/// <summary>
/// Starts Raft servers. The class is not static so that it can be a key in Akka.Hosting's registry: <c>IRequiredActor&lt;Raft&gt;</c>.
/// </summary>
public sealed class Raft
{
    private static readonly Lazy<Config> Reference = new(() =>
        DefaultValue.Mark(ConfigurationFactory.FromResource<Raft>("AkkaRaft.reference.conf")));

    private static readonly Lazy<Config> Client = new(() => ConfigurationFactory.ParseString(
        """
        akka.actor.provider = remote
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
        # Twice akka-raft.client.timeout, within which a running server replies. By default, Ask waits forever for a dead one.
        akka.actor.ask-timeout = 10s
        akka.extensions = ["AkkaRaft.RequestSender, AkkaRaft"]
        """).WithFallback(DefaultConfig));

    private Raft()
    {
    }

    /// <summary>
    /// The defaults from <c>reference.conf</c>. Add them with <c>WithFallback</c> before you create the actor system. Otherwise AkkaRaft
    /// adds them later, which is too late for the settings that make Akka.Remote reconnect quickly.
    /// </summary>
    public static Config DefaultConfig => Reference.Value;

    /// <summary>
    /// The whole configuration of an actor system that only sends requests: <c>ActorSystem.Create("client", Raft.ClientConfig)</c>. It is
    /// <see cref="DefaultConfig"/> with remoting on a free port of 127.0.0.1, and a default timeout of 10 seconds for <c>Ask</c>. To reach
    /// servers on other machines, use it as the fallback of a configuration that sets <c>akka.remote.dot-netty.tcp.hostname</c>.
    /// </summary>
    /// <remarks>It has a list in <c>akka.extensions</c>, and HOCON does not merge lists. So always make it the fallback.</remarks>
    public static Config ClientConfig => Client.Value;

    /// <summary>
    /// Reads a node's HOCON file as <c>akkaraft</c> does. Unlike <c>ParseString</c>, it follows <c>include</c> statements, relative to the
    /// file, and refuses text that Akka's parser would misread. It adds no defaults.
    /// </summary>
    /// <param name="file">The path of the file.</param>
    /// <param name="overrides">Settings of the form <c>key=value</c>. The file's substitutions see them too.</param>
    /// <exception cref="RaftConfigurationException">A file is missing or malformed. The message names the file and the line.</exception>
    public static Config LoadConfig(string file, params IEnumerable<string> overrides)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(file);
        ArgumentNullException.ThrowIfNull(overrides);
        var loaded = new HoconFile(file, overrides, "the override", locate: (path, _) => path);
        KeyChecks.RefuseBareOverrides(loaded);
        return loaded.Config;
    }

    /// <summary>
    /// Returns the setup for <c>ActorSystem.Create</c>: the configuration with AkkaRaft's defaults, the journal of
    /// <c>akka-raft.data-directory</c>, the certificates of <c>akka-raft.tls</c>, and <c>akka-raft.event-loop</c>. A client can use it too.
    /// </summary>
    /// <param name="config">The system's whole configuration, such as that of <see cref="LoadConfig"/>.</param>
    /// <param name="others">The application's own setups, except a <c>BootstrapSetup</c>.</param>
    /// <exception cref="RaftConfigurationException">A setting or a certificate is invalid, or the journal's package is missing.</exception>
    /// <exception cref="ArgumentException"><paramref name="others"/> has a <c>BootstrapSetup</c>.</exception>
    public static ActorSystemSetup CreateSetup(Config config, params IReadOnlyList<Setup> others)
    {
        ArgumentNullException.ThrowIfNull(config);
        if (others.OfType<BootstrapSetup>().Any())
        {
            throw new ArgumentException($"Put the settings of the {nameof(BootstrapSetup)} into the configuration.", nameof(others));
        }

        return ConfiguredServers.SetupOf(config, others);
    }

    /// <summary>
    /// Starts the server configured under <c>akka-raft</c>, as <c>/user/raft</c>. It locks its data directory until the system ends,
    /// repairs damaged data from the other members, and stops gracefully during the system's coordinated shutdown.
    /// </summary>
    /// <remarks>The call blocks while the journal's database is down or locked, and logs why. It does not wait for the replay.</remarks>
    /// <param name="system">A system from <see cref="CreateSetup"/>. Its address must match this server's member address.</param>
    /// <param name="stateMachine">Creates an empty state machine each time the server starts.</param>
    /// <returns>
    /// The actor that receives client requests and restarts the server if it fails. If the system terminates first, as at Ctrl-C, it is an
    /// actor that has stopped.
    /// </returns>
    /// <exception cref="RaftConfigurationException">The configuration is invalid.</exception>
    /// <exception cref="RaftJournalException">The data directory is in use, or the journal cannot be opened.</exception>
    /// <exception cref="DataDamagedException">The journal is damaged, and a repair is not possible.</exception>
    public static IActorRef Start(ActorSystem system, Func<IStateMachine> stateMachine)
    {
        // Without the setup, the settings would blame the journal's section.
        ConfiguredServers.Require(system, name: null);
        return Start(system, stateMachine, RaftSettings.Of(system));
    }

    /// <summary>Starts a server with the given settings. One system can run several named state machines.</summary>
    /// <param name="system">A system from <see cref="CreateSetup"/>. Its address must match this server's member address.</param>
    /// <param name="stateMachine">Creates an empty state machine each time the server starts.</param>
    /// <param name="settings">The server's settings.</param>
    /// <param name="name">
    /// The actor's name under <c>/user</c>. The default is <c>raft</c>, or <c>raft-NAME</c> for the settings of a named state machine.
    /// Member addresses must include any other name.
    /// </param>
    /// <inheritdoc cref="Start(ActorSystem, Func{IStateMachine})" />
    public static IActorRef Start(ActorSystem system, Func<IStateMachine> stateMachine, RaftSettings settings, string? name = null)
    {
        var actorName = name ?? NamedSettings.ActorNameOf(settings.Name);
        try
        {
            return ConfiguredServers.Require(system, settings.Name).StartAsync(settings, stateMachine, actorName).GetAwaiter().GetResult();
        }
        catch (Exception ended) when (ended is OperationCanceledException or InvalidOperationException && system.IsTerminating())
        {
            // The caller sees the same as after a shutdown that comes a moment later.
            var provider = ((ExtendedActorSystem)system).Provider;
            return provider.ResolveActorRef(provider.Guardian.Path / actorName);
        }
    }

    /// <summary>
    /// Restores a backup into a server's empty journal. Call it on one member, before <c>Start</c>. The other members start empty, and
    /// receive the data from this one. Client sessions end, and the cluster begins a new history. Unless all members are on loopback, it
    /// first waits for <see cref="RaftClient.FormClusterAsync"/>, because this call would also run after a later loss of the disk.
    /// </summary>
    /// <param name="system">The actor system in which the server will run.</param>
    /// <param name="stateMachine">Creates an empty state machine, which must be able to read the backup.</param>
    /// <param name="settings">The server's settings.</param>
    /// <param name="backupFile">
    /// The path of a file that <see cref="RaftClient.BackupAsync"/> or a schedule has written. A directory of backups, or an archive in it,
    /// stands for its last entry.
    /// </param>
    /// <param name="hold">
    /// Whether event handlers and timers wait for <see cref="RaftEvents.ReleaseHoldAsync"/>. Under another cluster id, they always do.
    /// </param>
    /// <param name="upTo">See <see cref="RaftServerOptions.RestoreUpTo"/>.</param>
    /// <returns>False if the server has run before. Nothing is changed then, and the file is not opened.</returns>
    /// <exception cref="RaftConfigurationException">
    /// The backup is missing, damaged, or belongs to another state machine; or a replay cannot reach the point.
    /// </exception>
    /// <exception cref="UnsupportedVersionException">The state machine's code is older than the version in the backup.</exception>
    /// <exception cref="RaftJournalException">The journal cannot be read or written.</exception>
    public static Task<bool> RestoreAsync(
        ActorSystem system, Func<IStateMachine> stateMachine, RaftSettings settings, string backupFile, bool hold = false,
        string? upTo = null) =>
        RestoreAsync(system, stateMachine, settings, backupFile, hold, ReplayPoint.Of(upTo, nameof(upTo)), opened: null);

    /// <summary>Restores a backup. A host passes the directory that it has opened itself.</summary>
    internal static async Task<bool> RestoreAsync(
        ActorSystem system, Func<IStateMachine> stateMachine, RaftSettings settings, string backupFile, bool hold, ReplayPoint? point,
        DataRepair? opened)
    {
        ArgumentNullException.ThrowIfNull(system);
        ArgumentNullException.ThrowIfNull(stateMachine);
        ArgumentNullException.ThrowIfNull(settings);
        ArgumentException.ThrowIfNullOrWhiteSpace(backupFile);
        var empty = stateMachine();
        var repair = await OpenToFillAsync(system, settings, empty).ConfigureAwait(false) ?? opened;
        if (repair is { IsUsed: true })
        {
            return false;
        }

        var file = Path.GetFullPath(backupFile);
        var defaults = new StoredDefaults(empty);
        using var replayed = new ReplayedBackup(settings, stateMachine, new PayloadCodec(system, settings.AllowJsonPayloads));
        Func<string>? replay = ReplayedBackup.IsNeeded(file, point)
            ? () => replayed.Write(file, point, header => header.WhyNotFor(empty.StateMachineName))
            : null;
        var isRestored = await BackupRestore
            .RunAsync(system, empty, defaults.RequireOfSnapshot, settings, file, hold, marked: repair?.Data, replay: replay)
            .ConfigureAwait(false);
        if (replayed.End is { } end)
        {
            BoundedLog.For(system).Info("Replayed the cluster '{Cluster}' from {Backup}, up to {End}.", replayed.ClusterId, file, end);
        }

        if (replayed.Caveat is { } caveat)
        {
            BoundedLog.For(system).Warning("{Caveat}", caveat);
        }

        return isRestored;
    }

    /// <summary>
    /// Rebuilds a cluster from the data of one stopped survivor, after a majority has lost its data permanently. Call it on one member with
    /// an empty journal, before <c>Start</c>. The other members start empty, and receive the data from this one.
    /// </summary>
    /// <remarks>
    /// Entries that the survivor lacks are lost, even if they were committed. All its entries are kept, even if they were not. Its
    /// directory gets a file named <c>recovered</c>, so that it is used only once.
    /// </remarks>
    /// <param name="system">The actor system in which the server will run.</param>
    /// <param name="stateMachine">Creates an empty state machine of the kind that the survivor ran.</param>
    /// <param name="settings">The new server's settings.</param>
    /// <param name="survivor">Where the old data is, such as <c>new RaftServerOptions().UseSqlite("data/a.old")</c>.</param>
    /// <param name="hold">
    /// Whether event handlers and timers wait for <see cref="RaftEvents.ReleaseHoldAsync"/>. Under another cluster id, they always do.
    /// </param>
    /// <returns>False, without a change, if the survivor's directory has been used, or if it is gone and the journal has records.</returns>
    /// <exception cref="ArgumentException"><paramref name="survivor"/> selects no journal.</exception>
    /// <exception cref="RaftConfigurationException">
    /// The survivor's data is damaged, in use, or of another state machine; or the new server already has data.
    /// </exception>
    /// <exception cref="RaftJournalException">The survivor's data is missing, or a journal cannot be read or written.</exception>
    /// <exception cref="UnauthorizedAccessException">The survivor's directory is read-only.</exception>
    public static async Task<bool> RecoverAsync(
        ActorSystem system, Func<IStateMachine> stateMachine, RaftSettings settings, RaftServerOptions survivor, bool hold = false)
    {
        ArgumentNullException.ThrowIfNull(system);
        ArgumentNullException.ThrowIfNull(stateMachine);
        ArgumentNullException.ThrowIfNull(settings);
        RaftData.RequireJournal(survivor);
        var empty = stateMachine();
        var data = await OpenToFillAsync(system, settings, empty).ConfigureAwait(false);
        if (data is { IsUsed: true } && !Directory.Exists(survivor.DataDirectory))
        {
            return false;
        }

        return await SurvivorRecovery.RunAsync(system, empty, settings, survivor, hold).ConfigureAwait(false);
    }

    /// <summary>Waits until a server has read its journal. Its cluster may have no leader yet.</summary>
    /// <exception cref="RaftConfigurationException">The journal belongs to another server or cluster. The server stays down.</exception>
    /// <exception cref="DataDamagedException">The journal or the snapshots are damaged. The server stays down.</exception>
    /// <exception cref="UnsupportedVersionException">The state machine's code is older than the active version.</exception>
    /// <exception cref="OperationCanceledException">The server has stopped first, or the token was canceled.</exception>
    public static async Task WhenStarted(IActorRef raft, CancellationToken cancellationToken = default)
    {
        var answer = await AskUnlessStoppedAsync(raft, new AwaitStarted(), cancellationToken).ConfigureAwait(false)
            ?? throw new OperationCanceledException("The server has stopped during its start.");
        if (answer is ServerRefused refused)
        {
            throw refused.Cause;
        }
    }

    /// <summary>
    /// Waits until a server has stopped, for example with its actor system. Throws the cause if the server stays down until an operator
    /// acts. The system's other actors keep running then, so await this to end a process that is useless without its server.
    /// </summary>
    /// <exception cref="RaftException">The data directory is outdated, banned or damaged, or the server could not start.</exception>
    /// <exception cref="InvariantViolationException">The server's state violates the protocol.</exception>
    /// <exception cref="IOException">A file of the data directory was deleted or replaced while in use.</exception>
    public static async Task WhenStopped(IActorRef raft, CancellationToken cancellationToken = default)
    {
        if (await AskUnlessStoppedAsync(raft, new AwaitRefusal(), cancellationToken).ConfigureAwait(false) is ServerRefused refused)
        {
            throw refused.Cause;
        }
    }

    /// <summary>
    /// Stops a server gracefully. A leader first transfers leadership, which takes at most two election timeouts. The server then waits for
    /// its pending writes for up to 3 seconds or one election timeout, whichever is longer. The system's coordinated shutdown does
    /// the same. Stopping the actor directly discards those writes.
    /// </summary>
    /// <param name="raft">What <see cref="Start(ActorSystem, Func{IStateMachine})"/> returned.</param>
    /// <param name="cancellationToken">Cancels the wait. The server still stops.</param>
    public static async Task StopAsync(IActorRef raft, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(raft);
        var stopped = raft.WatchAsync(cancellationToken);
        raft.Tell(new StopGracefully(), ActorRefs.NoSender);
        await stopped.ConfigureAwait(false);
    }

    /// <summary>
    /// Streams each <see cref="LeadershipEvent"/> of a local server until the server stops. If it is already the leader, the stream starts
    /// with <c>LeadershipGained</c>. A slow reader misses the oldest events, never the latest.
    /// </summary>
    public static async IAsyncEnumerable<LeadershipEvent> LeadershipAsync(
        IActorRef raft, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(raft);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var asked = raft.Ask<LeadershipFeed>(new GetLeadershipFeed(), Timeout.InfiniteTimeSpan, over.Token);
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

    /// <summary>Adds AkkaRaft's defaults and serializers to a system that was created without them.</summary>
    internal static void Prepare(ActorSystem system)
    {
        // Log first. Defaults that are added to a running system no longer change its remoting.
        ChangedSettings.LogOnce(system);
        if (!system.Settings.Config.HasPath(GuardedMailbox.Id))
        {
            system.Settings.InjectTopLevelFallback(DefaultConfig);
        }

        AkkaChecks.RefuseUnsupported(system.Settings.Config);
        ConfiguredSerializers.RequireDistinctIds(system);
        if (((ExtendedActorSystem)system).Provider is IRemoteActorRefProvider)
        {
            // A spec may load a node's file into a system without remoting.
            EventLoopRemoting.Check(system.Settings.Config);
        }

        WarnOfLongGate(system);

        // Akka caches the result per type, so look up only the bound type and none of its subtypes.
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

    /// <summary>Opens the data directory for a restore or a recovery. Returns null in a host, which does that itself.</summary>
    private static async Task<DataRepair?> OpenToFillAsync(ActorSystem system, RaftSettings settings, IStateMachine stateMachine)
    {
        Prepare(system);
        SettingsChecks.CheckStoredNames(settings);
        PluginChecks.CheckPackages(system, settings);
        var server = ConfiguredServers.Find(system, settings.Name);
        return server is null ? null : await server.OpenAsync(settings, stateMachine).ConfigureAwait(false);
    }

    /// <summary>Warns if Akka.Remote's reconnect delay is so long that the first request after a server restart could time out.</summary>
    private static void WarnOfLongGate(ActorSystem system)
    {
        // Read the delay from the provider. The configuration may show a default that was added after remoting started.
        var timeout = system.Settings.Config.GetTimeSpan("akka-raft.client.timeout");
        if (((ExtendedActorSystem)system).Provider is IRemoteActorRefProvider { RemoteSettings.RetryGateClosedFor: var gate }
            && gate > timeout / 4)
        {
            BoundedLog.For(system).Warning(
                "{0} is {1}: Akka.Remote waits that long to reconnect, and requests time out after {2} (akka-raft.client.timeout). "
                + "Add Raft.DefaultConfig as a fallback to the system's configuration, or lower the reconnect delay to 500 ms.",
                "akka.remote.retry-gate-closed-for",
                SettingsReader.ToText(gate),
                SettingsReader.ToText(timeout));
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

    /// <summary>
    /// A request that any local or remote actor can send to <c>/user/raft</c> with <c>Ask</c> or <c>Tell</c>. Each request gets one
    /// <see cref="Reply"/>. These requests use no session, so a command that is sent twice may be applied twice.
    /// </summary>
    public abstract record Request : IRaftWireMessage, ISurrogated
    {
        private protected Request()
        {
        }

        /// <summary>The target cluster; servers of other clusters reject the request. Empty matches any cluster.</summary>
        public string ClusterId { get; init; } = "";

        /// <summary>
        /// A number of your choice, which the reply repeats. Set it if you use <c>Tell</c>, because replies can arrive in any order.
        /// Servers do not interpret it: two commands with the same number are both applied.
        /// </summary>
        public long? CorrelationId { get; init; }

        // Only Akka's fallback serializers call this, so the system lacks ours. The server could not read their output or reply to it.
        // Akka.Remote logs the exception in the sender's system.
        ISurrogate ISurrogated.ToSurrogate(ActorSystem system) => throw new SerializationException(
            $"Cannot send Raft.{GetType().Name}: the actor system '{system.Name}' lacks AkkaRaft's serializers. Create it with "
            + "Raft.ClientConfig, or KeyValueConfiguration.ClientConfig for the key-value store. You can also use either as a fallback.");
    }

    /// <summary>
    /// Proposes a command. The reply is <see cref="Committed"/>, <see cref="Rejected"/> or <see cref="Indeterminate"/>, at the latest when
    /// <c>akka-raft.client.timeout</c> expires.
    /// </summary>
    /// <param name="Command">
    /// The command. Sender and servers need the same serializer for it; <c>string</c>, <c>int</c>, <c>long</c> and <c>byte[]</c> have one.
    /// </param>
    public sealed record Propose(object Command) : Request;

    /// <summary>Queries the state machine. The reply is <see cref="Answered"/> or <see cref="QueryFailed"/>.</summary>
    /// <param name="Payload">The query. Sender and servers need the same serializer for it.</param>
    public sealed record Query(object Payload) : Request
    {
        /// <summary>The required consistency; linearizable by default.</summary>
        public Consistency Consistency { get; init; }
    }

    /// <summary>Requests the server's status. The reply is <see cref="StatusReply"/> or <see cref="Rejected"/>.</summary>
    public sealed record Status : Request
    {
        /// <summary>Whether to include the last state digest that the server compared with the others.</summary>
        public bool WithDigest { get; init; }
    }

    /// <summary>The reply to a <see cref="Request"/>.</summary>
    public abstract record Reply : IRaftWireMessage
    {
        private protected Reply()
        {
        }

        /// <summary>The request's <see cref="Request.CorrelationId"/>; null if it had none.</summary>
        public long? CorrelationId { get; init; }
    }

    /// <summary>The command is committed, durable on a majority, and applied.</summary>
    /// <param name="Index">The command's log index.</param>
    /// <param name="Result">What the state machine returned.</param>
    public sealed record Committed(LogIndex Index, object? Result) : Reply
    {
        /// <summary>Why <see cref="Result"/> is missing (it has no serializer or exceeds the frame size); otherwise null.</summary>
        public string? NoResultReason { get; init; }
    }

    /// <summary>The request was rejected and had no effect. It is safe to retry.</summary>
    public sealed record Rejected(RejectionReason Reason, string Message, RequestDiagnostics Diagnostics) : Reply
    {
        /// <summary>
        /// The key-value store's error, if the store refused the command; otherwise null. Forwarding to another node drops it.
        /// </summary>
        public Exception? Cause { get; init; }

        /// <summary>
        /// The server's own words, or null: the reason that <c>Accepts</c> gave, or the type and message of an exception in <c>Apply</c>.
        /// </summary>
        public string? Detail { get; init; }

        /// <summary>The leader's address, if known.</summary>
        public string? LeaderAddress { get; init; }
    }

    /// <summary>The command may or may not be committed, now or later. If you retry, it may be applied twice.</summary>
    public sealed record Indeterminate(IndeterminateReason Reason, string Message, RequestDiagnostics Diagnostics) : Reply
    {
        /// <summary>The leader's address, if known.</summary>
        public string? LeaderAddress { get; init; }
    }

    /// <summary>The state machine has answered a query.</summary>
    /// <param name="Index">The last entry that the state machine had applied.</param>
    /// <param name="Result">The query's result.</param>
    public sealed record Answered(LogIndex Index, object? Result) : Reply;

    /// <summary>The query failed. It is safe to retry.</summary>
    /// <param name="Reason">Why a server rejected the query; null if none did.</param>
    /// <param name="Message">The error message.</param>
    /// <param name="Diagnostics">The replying server's view of the cluster.</param>
    public sealed record QueryFailed(RejectionReason? Reason, string Message, RequestDiagnostics Diagnostics) : Reply
    {
        /// <summary>The leader's address, if known.</summary>
        public string? LeaderAddress { get; init; }

        /// <summary>
        /// The key-value store's error, if the store refused the query; otherwise null. Forwarding to another node drops it.
        /// </summary>
        public Exception? Cause { get; init; }

        /// <summary>Whether a blocking query timed out. Send it again to keep waiting.</summary>
        public bool TimedOut { get; init; }

        /// <summary>Whether a retry would fail too, because the state machine cannot answer or the result cannot be delivered.</summary>
        public bool IsFinal { get; init; }
    }

    /// <summary>The server's status. <see cref="RaftStatus.DownReason"/> is set if the server is not running.</summary>
    public sealed record StatusReply(RaftStatus Status) : Reply;

    /// <summary>Returns a server's answer, or null if it stops first. That may take longer than akka.actor.ask-timeout.</summary>
    private static async Task<object?> AskUnlessStoppedAsync(IActorRef raft, object question, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(raft);
        using var over = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var answer = raft.Ask<object>(question, Timeout.InfiniteTimeSpan, over.Token);
        var first = await Task.WhenAny(answer, raft.WatchAsync(over.Token)).ConfigureAwait(false);
        await over.CancelAsync().ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
        return first == answer ? await answer.ConfigureAwait(false) : null;
    }
}
