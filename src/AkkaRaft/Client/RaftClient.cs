using System.Diagnostics;
using System.Runtime.Serialization;
using Akka.Actor;
using AkkaRaft.Backups;
using AkkaRaft.Client;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.Discovery;
using AkkaRaft.Links;
using AkkaRaft.Serialization;

namespace AkkaRaft;

/// <summary>
/// Proposes commands to a cluster and asks it, from any actor system. It finds the leader by itself and tries until its time is up.
/// Commands are proposed in a session, so that each applies exactly once, through lost answers and failovers; without a session, a
/// command that may have entered a log is never sent again. Many requests may be under way at once, from any thread.
/// </summary>
public sealed class RaftClient : IDisposable
{
    private static readonly TimeSpan SnapshotLookInterval = TimeSpan.FromMilliseconds(50);

    private static long _clients;

    private readonly RaftClientSettings _settings;
    private readonly PayloadCodec _codec;
    private readonly IActorRef _actor;
    private readonly HeardHistory _history = new();
    private readonly RequestIntake _intake = new();

    private RaftClient(ActorSystem system, RaftClientSettings settings, IReadOnlyList<string> contactPoints, IServerNodes? nodes)
    {
        System = system;
        _settings = settings;
        _codec = new PayloadCodec(system, settings.AllowJsonPayloads);
        var (history, intake) = (_history, _intake);
        _actor = system.ActorOf(
            Props.Create(() => new ClientActor(settings, contactPoints, nodes, history, intake)).WithDispatcher(settings.Dispatcher),
            $"raft-client-{Interlocked.Increment(ref _clients)}");
    }

    /// <summary>
    /// The name of the cluster's history, as last heard, or 0. When it changes, the cluster was restored, recovered or begun anew: indexes
    /// that were learned before mean nothing any more.
    /// </summary>
    public long History => _history.Name;

    internal ActorSystem System { get; }

    /// <summary>What carries the requests; a test waits until it has come to rest.</summary>
    internal IActorRef Actor => _actor;

    /// <summary>Makes a client with the settings of the system's configuration, <c>akka-raft.client</c>.</summary>
    /// <param name="system">The client's own system; it needs remoting unless the servers are in it.</param>
    /// <param name="contactPoints">
    /// Some of the servers: <c>akka.tcp://system@host:port/user/raft</c>, or the address without the path. None: the client looks where a
    /// server of this system would, in <c>akka-raft.members</c> or, with <c>akka-raft.discovery = cluster</c>, in the Akka.Cluster.
    /// </param>
    /// <exception cref="ArgumentException">There is no contact point, one is no address, or two are names of one node.</exception>
    /// <exception cref="RaftConfigurationException">A setting is wrong.</exception>
    public static RaftClient Create(ActorSystem system, params IEnumerable<string> contactPoints) =>
        Create(system, RaftClientSettings.From(system.Settings.Config), contactPoints);

    /// <summary>Makes a client with settings of the caller's.</summary>
    /// <param name="system">The client's own system; it needs remoting unless the servers are in it.</param>
    /// <param name="settings">The client's settings.</param>
    /// <param name="contactPoints">
    /// Some of the servers: <c>akka.tcp://system@host:port/user/raft</c>, or the address without the path. None: the client looks where a
    /// server of this system would, in <c>akka-raft.members</c> or, with <c>akka-raft.discovery = cluster</c>, in the Akka.Cluster.
    /// </param>
    /// <exception cref="ArgumentException">There is no contact point, one is no address, or two are names of one node.</exception>
    public static RaftClient Create(ActorSystem system, RaftClientSettings settings, IEnumerable<string> contactPoints)
    {
        string[] paths = [.. contactPoints.Select(PathOf).Distinct()];
        IServerNodes? nodes = null;
        if (paths.Length == 0)
        {
            var known = KnownServers.Of(system);
            (paths, nodes) = ([.. known.ContactPoints.Select(PathOf)], known.Nodes);
            settings = settings.ClusterId.Length > 0 ? settings : settings with { ClusterId = known.ClusterId };
        }

        if (paths.Length == 0 && nodes is null)
        {
            throw new ArgumentException(
                "At least one contact point is needed, or akka-raft.members or akka-raft.discovery in the system's configuration.",
                nameof(contactPoints));
        }

        var addresses = paths.Select(path => ActorPath.Parse(path).Address).Append(((ExtendedActorSystem)system).Provider.DefaultAddress);
        foreach (var path in paths)
        {
            if (addresses.FirstOrDefault(other => NodeAddress.IsAlias(other, ActorPath.Parse(path).Address)) is { } alias)
            {
                throw new ArgumentException(
                    $"'{path}' is another name of the node {alias}; what is sent to a node by two names gets lost.", nameof(contactPoints));
            }
        }

        Raft.Prepare(system);
        return new RaftClient(system, settings, paths, nodes);
    }

    /// <summary>Proposes a command, and returns the result that it declares once it is committed and applied.</summary>
    /// <inheritdoc cref="ProposeAsync{T}(object, CancellationToken)" />
    public async Task<T> ProposeAsync<T>(IReturns<T> command, CancellationToken cancellationToken = default) =>
        (await ProposeAsync<T>((object)command, cancellationToken).ConfigureAwait(false)).Result;

    /// <summary>Proposes a command that declares no result, and returns its log index once it is committed and applied.</summary>
    /// <inheritdoc cref="ProposeAsync{T}(object, CancellationToken)" />
    public async Task<LogIndex> ProposeAsync(object command, CancellationToken cancellationToken = default) =>
        (await ProposeAsync<object?>(command, cancellationToken).ConfigureAwait(false)).Index;

    /// <summary>Runs a linearizable query, and returns the result that it declares.</summary>
    /// <inheritdoc cref="QueryAsync{T}(object, CancellationToken)" />
    public Task<T> QueryAsync<T>(IReturns<T> query, CancellationToken cancellationToken = default) =>
        QueryAsync<T>((object)query, cancellationToken);

    /// <summary>Runs a query with a given consistency, and returns the result that it declares.</summary>
    /// <inheritdoc cref="QueryAsync{T}(object, Consistency, string?, CancellationToken)" />
    public Task<T> QueryAsync<T>(
        IReturns<T> query, Consistency consistency, string? contactPoint = null, CancellationToken cancellationToken = default) =>
        QueryAsync<T>((object)query, consistency, contactPoint, cancellationToken);

    /// <summary>
    /// Proposes a command and waits until it is committed and applied: exactly once, unless sessions are off or the cluster has none.
    /// </summary>
    /// <typeparam name="T">The type of the state machine's answer; nullable where it may answer null.</typeparam>
    /// <param name="command">The command; its type is listed with <c>[JsonDerivedType]</c>, or has an Akka serializer.</param>
    /// <param name="cancellationToken">Stops the waiting; the command may then be committed or not.</param>
    /// <exception cref="ProposalRejectedException">The command entered no log.</exception>
    /// <exception cref="ProposalIndeterminateException">
    /// The command may or may not be committed, once: time ran out, or the session expired between two tries. Without a session: the leader
    /// was lost, too.
    /// </exception>
    /// <exception cref="ResultUnavailableException">The command is committed; its result cannot be told.</exception>
    /// <exception cref="SerializationException">The command or its result cannot be serialized. Nothing was sent.</exception>
    public async Task<Committed<T>> ProposeAsync<T>(object command, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(command);
        var payload = _codec.Encode(command);
        if (WhyTooLarge(payload) is { } why)
        {
            throw new ProposalRejectedException(RejectionReason.TooLarge, why, NothingAsked);
        }

        using var span = RaftTracing.StartProposal();
        var outcome = await AskTracedAsync(payload, span, cancellationToken).ConfigureAwait(false);
        try
        {
            return new Committed<T>(outcome.Index, Decode<T>(outcome.Result));
        }
        catch (SerializationException cause)
        {
            throw new ResultUnavailableException(outcome.Index, cause.Message, outcome.Facts, cause);
        }
    }

    /// <summary>
    /// Asks the state machine. The answer is linearizable: it knows every command that was committed before the request.
    /// </summary>
    /// <typeparam name="T">The type of the state machine's answer; nullable where it may answer null.</typeparam>
    /// <param name="query">The query; its type is listed with <c>[JsonDerivedType]</c>, or has an Akka serializer.</param>
    /// <param name="cancellationToken">Stops the waiting.</param>
    /// <exception cref="QueryFailedException">There was no answer in time, or the state machine threw an exception.</exception>
    /// <exception cref="SerializationException">The query or its result cannot be serialized. Nothing was sent.</exception>
    public Task<T> QueryAsync<T>(object query, CancellationToken cancellationToken = default) =>
        QueryAsync<T>(query, Consistency.Linearizable, cancellationToken: cancellationToken);

    /// <summary>Asks the state machine, and says what the answer must know of.</summary>
    /// <typeparam name="T">The type of the state machine's answer; nullable where it may answer null.</typeparam>
    /// <param name="query">The query; its type is listed with <c>[JsonDerivedType]</c>, or has an Akka serializer.</param>
    /// <param name="consistency">What the answer must know of.</param>
    /// <param name="contactPoint">
    /// The server that is to answer; null for any. <see cref="Consistency.Linearizable"/> is answered by the leader in any case.
    /// </param>
    /// <param name="cancellationToken">Stops the waiting.</param>
    /// <exception cref="QueryFailedException">There was no answer in time, or the state machine threw an exception.</exception>
    /// <exception cref="SerializationException">The query or its result cannot be serialized. Nothing was sent.</exception>
    public async Task<T> QueryAsync<T>(
        object query, Consistency consistency, string? contactPoint = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(query);
        var payload = _codec.Encode(query);
        if (WhyTooLarge(payload) is { } why)
        {
            throw new QueryFailedException(why, NothingAsked, RejectionReason.TooLarge) { IsFinal = true };
        }

        var request = new Request(RequestKind.Query, payload)
        {
            Target = new QueryTarget(consistency, contactPoint is null ? null : PathOf(contactPoint)),
        };
        var outcome = await AskAsync(request, cancellationToken).ConfigureAwait(false);
        try
        {
            return Decode<T>(outcome.Result);
        }
        catch (SerializationException cause)
        {
            throw new QueryFailedException($"as its result cannot be read: {cause.Message}", outcome.Facts, cause: cause)
            {
                IsFinal = true,
            };
        }
    }

    /// <summary>Asks one server how it is.</summary>
    /// <param name="contactPoint">The server: <c>akka.tcp://system@host:port/user/raft</c>, or the address without the path.</param>
    /// <param name="withDigest">
    /// Whether the state machine's digest is wanted; it is taken behind everything that waits to be applied.
    /// </param>
    /// <param name="cancellationToken">Stops the waiting.</param>
    /// <exception cref="ContactUnreachableException">It did not answer in time.</exception>
    public Task<RaftStatus> StatusAsync(string contactPoint, bool withDigest = false, CancellationToken cancellationToken = default) =>
        AskAsync(new StatusRequest(PathOf(contactPoint), withDigest), cancellationToken);

    /// <summary>
    /// Has one server take a snapshot of what it has applied, and free what that makes superfluous, whether a snapshot is due or not.
    /// </summary>
    /// <param name="contactPoint">The server: <c>akka.tcp://system@host:port/user/raft</c>, or the address without the path.</param>
    /// <param name="cancellationToken">Stops the waiting; the snapshot may still come.</param>
    /// <returns>The server's status, with a snapshot of all that was applied when it was asked.</returns>
    /// <exception cref="ContactUnreachableException">It did not answer in time.</exception>
    /// <exception cref="InvalidOperationException">The server is down, or has no folder for snapshots.</exception>
    public async Task<RaftStatus> TakeSnapshotAsync(string contactPoint, CancellationToken cancellationToken = default)
    {
        var path = PathOf(contactPoint);
        var first = await AskAsync(new StatusRequest(path, withDigest: false), cancellationToken).ConfigureAwait(false);
        for (var status = first; ; await Task.Delay(SnapshotLookInterval, cancellationToken).ConfigureAwait(false))
        {
            if (status.Down is { } down)
            {
                throw new InvalidOperationException($"{status.Server} is down: {down}.");
            }

            if (!status.TakesSnapshots)
            {
                throw new InvalidOperationException($"{status.Server} takes no snapshots: akka-raft.snapshot-directory is not set there.");
            }

            if (status.SnapshotIndex >= first.LastApplied)
            {
                return status;
            }

            var wanted = new StatusRequest(path, withDigest: false, first.LastApplied);
            status = await AskAsync(wanted, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Forms a new cluster without some of its members, which have to join it later. A cluster is formed by itself once all members have
    /// confirmed that they have no data; this is for members that will not start soon. If one of them has data, the new cluster does not.
    /// </summary>
    /// <param name="contactPoint">
    /// A member that waits: <c>akka.tcp://system@host:port/user/raft</c>, or the address without the path.
    /// </param>
    /// <param name="absent">The members to do without.</param>
    /// <param name="cancellationToken">Stops the waiting.</param>
    /// <returns>The server's status; it has a <see cref="RaftStatus.History"/> once the cluster is formed.</returns>
    /// <exception cref="ContactUnreachableException">The server did not answer in time.</exception>
    /// <exception cref="InvalidOperationException">The cluster exists, a member to do without responds, or is not a member.</exception>
    public Task<RaftStatus> FormClusterWithoutAsync(
        string contactPoint, IEnumerable<ServerId> absent, CancellationToken cancellationToken = default) =>
        AskAsync(new StatusRequest(PathOf(contactPoint), withDigest: false) { FormWithout = [.. absent] }, cancellationToken);

    /// <summary>
    /// Writes out the state machine's state as of one index, which is not ahead of any command that was committed before. One server does
    /// the work, and the cluster goes on.
    /// </summary>
    /// <param name="target">Takes the bytes, which are those of a snapshot's file.</param>
    /// <param name="contactPoint">The server that does the work; best one that does not lead.</param>
    /// <param name="cancellationToken">Stops it.</param>
    /// <exception cref="QueryFailedException">The server does not answer, or cannot do it; what was written is of no use.</exception>
    /// <exception cref="InvalidDataException">What came is not what the server wrote.</exception>
    public Task<BackupSummary> BackupAsync(Stream target, string contactPoint, CancellationToken cancellationToken = default) =>
        new BackupDownload(this, contactPoint).WriteToAsync(target, written: null, cancellationToken);

    /// <summary>
    /// Stops the client, as the end of its actor system does. Requests in progress fail, and new ones fail with an
    /// <see cref="ObjectDisposedException"/>.
    /// </summary>
    public void Dispose()
    {
        _intake.Close();
        System.Stop(_actor);
    }

    private Task<RaftStatus> AskAsync(StatusRequest request, CancellationToken cancellationToken) =>
        AskAsync(request, request.Completion.Task, cancellationToken);

    internal Task<Outcome> AskAsync(Request request, CancellationToken cancellationToken) =>
        AskAsync(request, request.Completion.Task, cancellationToken);

    private async Task<T> AskAsync<T>(object request, Task<T> completion, CancellationToken cancellationToken)
    {
        _intake.Add(request, _actor);
        if (!cancellationToken.CanBeCanceled)
        {
            return await completion.ConfigureAwait(false);
        }

        await using var registration = cancellationToken.Register(() => _actor.Tell(new CancelRequest(request), ActorRefs.NoSender));
        return await completion.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    private static RequestFacts NothingAsked => new(null, Term.Zero, null, [], TimeSpan.Zero);

    private string? WhyTooLarge(Payload payload) => payload.Data.Length <= _settings.MaxCommandBytes
        ? null
        : $"as it has {payload.Data.Length} bytes and akka-raft.max-command-size is {_settings.MaxCommandBytes}: split it, or raise "
            + "that setting, or akka.remote.dot-netty.tcp.maximum-frame-size where it is auto, on all servers and clients";

    private static string PathOf(string contactPoint)
    {
        var path = NodeAddress.Normal(new RaftMember(default, contactPoint).ContactPath);
        return ActorPath.TryParse(path, out _)
            ? path
            : throw new ArgumentException(
                $"'{contactPoint}' is no contact point such as akka.tcp://raft@127.0.0.1:5001/user/raft.", nameof(contactPoint));
    }

    private async Task<Outcome> AskTracedAsync(Payload payload, Activity? span, CancellationToken cancellationToken)
    {
        try
        {
            var request = new Request(RequestKind.Proposal, payload) { TraceParent = RaftTracing.TraceParentOf(span) };
            var outcome = await AskAsync(request, cancellationToken).ConfigureAwait(false);
            span?.SetTag("raft.log.index", outcome.Index.Value);
            return outcome;
        }
        catch (Exception cause) when (span is not null)
        {
            span.SetStatus(ActivityStatusCode.Error, cause.Message);
            throw;
        }
    }

    private T Decode<T>(Payload? result)
    {
        var value = result is null ? null : _codec.Decode(result, typeof(T) == typeof(object) ? null : typeof(T));
        return value switch
        {
            T typed => typed,
            null when default(T) is null => default!,
            _ => throw new SerializationException($"it is {value?.GetType().ToString() ?? "null"} and not {typeof(T)}"),
        };
    }
}
