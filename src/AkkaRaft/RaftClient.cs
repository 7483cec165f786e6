using System.Diagnostics;
using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Configuration;
using AkkaRaft.Client;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.Messages;
using AkkaRaft.Settings;
using AkkaRaft.Transport;
using AkkaRaft.Wire;

namespace AkkaRaft;

/// <summary>
/// Sends commands and queries to a cluster from any actor system. It finds the leader and retries until the timeout. A session ensures that
/// each command is applied exactly once despite lost replies and failovers. With sessions off, a command that may be in the log is never
/// resent. The client is thread-safe and supports concurrent requests.
/// </summary>
public sealed class RaftClient : IDisposable
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    private readonly RaftClientSettings _settings;
    private readonly PayloadCodec _codec;
    private readonly ICallRoute _route;

    // These are separate, so that a canceled query cannot change the order of commands.
    private readonly Patience _commandPatience;
    private readonly Patience _queryPatience;

    /// <summary>The cluster that the settings name, or empty. A status also comes from the servers of others.</summary>
    internal string RequiredClusterId => _settings.ClusterId;

    internal RaftClient(ActorSystem system, RaftClientSettings settings, PayloadCodec codec, ICallRoute route)
    {
        System = system;
        _settings = settings;
        _codec = codec;
        _route = route;
        _commandPatience = new Patience(system.Scheduler);
        _queryPatience = new Patience(system.Scheduler);
    }

    /// <summary>
    /// The id that the cluster was assigned when it formed, or 0 until a server answers. The id changes when the cluster is restored or
    /// recovered. Log indexes from before such a change are no longer valid. A client never leaves a history that still has a leader. If
    /// its cluster is replaced by an empty one, or by a backup of another, its calls fail with <see cref="RejectionReason.WrongCluster"/>.
    /// </summary>
    public long History => _route.History;

    /// <inheritdoc cref="ICallRoute.Format" />
    internal int Format => _route.Format;

    /// <summary>The clock for your own delays and deadlines around requests: the machine's, or the virtual one in a spec.</summary>
    /// <remarks>The virtual clock does not support periodic timers.</remarks>
    public TimeProvider TimeProvider => (System.Scheduler as ITaskRunner)?.Clock ?? TimeProvider.System;

    internal ActorSystem System { get; }

    internal string? StateMachine => _settings.StateMachine;

    internal TimeSpan Timeout => _settings.Timeout;

    internal int MaxAnswerBytes => _settings.MaxAnswerBytes;

    internal PayloadCodec Codec => _codec;

    internal IActorRef Actor => _route.Actor;

    internal Secret Token { get; set; }

    /// <summary>Creates a client with the settings under <c>akka-raft.client</c>.</summary>
    /// <inheritdoc cref="Create(ActorSystem, RaftClientSettings, IEnumerable{string})" />
    /// <exception cref="RaftConfigurationException">A setting is invalid.</exception>
    public static RaftClient Create(ActorSystem system, params IEnumerable<string> contactPoints) =>
        Create(system, RaftClientSettings.From(system.Settings.Config), contactPoints);

    /// <summary>Creates a client with the given settings.</summary>
    /// <param name="system">The client's own system; it needs remoting unless the servers are in it.</param>
    /// <param name="settings">The client's settings.</param>
    /// <param name="contactPoints">
    /// Server addresses, as <c>akka.tcp://system@host:port</c> with an optional path. If empty, the client uses <c>akka-raft.members</c>,
    /// or Akka.Cluster with <c>akka-raft.discovery = cluster</c>.
    /// </param>
    /// <exception cref="ArgumentException">
    /// The contact points are missing or invalid, use two addresses for one node, or need remoting that the system does not have.
    /// </exception>
    public static RaftClient Create(ActorSystem system, RaftClientSettings settings, IEnumerable<string> contactPoints)
    {
        var name = settings.StateMachine;
        string[] paths = [.. contactPoints.Select(contact => ClientActorRoute.PathOf(contact, name)).Distinct()];
        IServerNodes? nodes = null;
        var own = ((ExtendedActorSystem)system).Provider.DefaultAddress;
        var usesOwnCluster = paths.Length == 0 || paths.Any(path => ActorPath.Parse(path).Address == own);
        if (settings.Home is null && usesOwnCluster && OwnServerId(system.Settings.Config, name) is { Length: > 0 } home)
        {
            settings = settings with { Home = new ServerId(home) };
        }

        if (paths.Length == 0)
        {
            var known = KnownServers.Of(system, name);
            paths = [.. known.ContactPoints.Select(contact => ClientActorRoute.PathOf(contact, name))];
            nodes = known.Nodes;
            if (settings.ClusterId.Length == 0)
            {
                settings = settings with { ClusterId = known.ClusterId };
            }
        }

        if (paths.Length == 0 && nodes is null)
        {
            throw new ArgumentException(
                "At least one contact point is needed. Pass one, or set akka-raft.members or akka-raft.discovery.",
                nameof(contactPoints));
        }

        // Without remoting, every request would only time out.
        if (!own.HasGlobalScope && paths.FirstOrDefault(path => ActorPath.Parse(path).Address.HasGlobalScope) is { } remote)
        {
            throw new ArgumentException(
                $"'{remote}' is in another process, but the actor system has no remoting. Call WithRemoting, or use Raft.ClientConfig.",
                nameof(system));
        }

        var addresses = paths.Select(path => ActorPath.Parse(path).Address).Append(own);
        foreach (var path in paths)
        {
            if (addresses.FirstOrDefault(other => NodeAddress.IsAlias(other, ActorPath.Parse(path).Address)) is { } alias)
            {
                throw new ArgumentException(
                    $"'{path}' refers to the same node as {alias}. Use only one address per node; otherwise messages are lost.",
                    nameof(contactPoints));
            }
        }

        Raft.Prepare(system);
        var codec = new PayloadCodec(system, settings.AllowJsonPayloads);
        return new RaftClient(system, settings, codec, new ClientActorRoute(system, settings, paths, nodes));
    }

    /// <summary>Proposes a command, and returns its typed result once it is committed and applied.</summary>
    /// <inheritdoc cref="ProposeAsync{T}(object, CancellationToken)" />
    public async Task<T> ProposeAsync<T>(IReturns<T> command, CancellationToken cancellationToken = default) =>
        (await ProposeAsync<T>((object)command, cancellationToken).ConfigureAwait(false)).Result;

    /// <summary>Proposes a command that declares no result, and returns its log index once it is committed and applied.</summary>
    /// <inheritdoc cref="ProposeAsync{T}(object, CancellationToken)" />
    public async Task<LogIndex> ProposeAsync(object command, CancellationToken cancellationToken = default) =>
        (await ProposeAsync<object?>(command, cancellationToken).ConfigureAwait(false)).Index;

    /// <summary>Runs a linearizable query, and returns its typed result.</summary>
    /// <inheritdoc cref="QueryAsync{T}(object, CancellationToken)" />
    public Task<T> QueryAsync<T>(IReturns<T> query, CancellationToken cancellationToken = default) =>
        QueryAsync<T>((object)query, cancellationToken);

    /// <summary>Runs a query with a given consistency, and returns its typed result.</summary>
    /// <inheritdoc cref="QueryAsync{T}(object, Consistency, string?, CancellationToken)" />
    public Task<T> QueryAsync<T>(
        IReturns<T> query, Consistency consistency, string? contactPoint = null, CancellationToken cancellationToken = default) =>
        QueryAsync<T>((object)query, consistency, contactPoint, cancellationToken);

    /// <summary>Proposes a command and waits until it is committed and applied. With sessions, it is applied exactly once.</summary>
    /// <typeparam name="T">The result type; nullable if the state machine can return null.</typeparam>
    /// <param name="command">The command. Its type must be listed with <c>[JsonDerivedType]</c> or have an Akka serializer.</param>
    /// <param name="cancellationToken">
    /// Cancels the wait. A command that has not been sent never applies. Any other may still be committed, even after later commands.
    /// </param>
    /// <exception cref="ProposalRejectedException">The command did not enter the log.</exception>
    /// <exception cref="ProposalIndeterminateException">
    /// The command may or may not be committed: the request timed out, the session expired between attempts, or the leader was lost while
    /// sessions were off.
    /// </exception>
    /// <exception cref="CommandFailedException">The state machine threw an exception. The command had no effect.</exception>
    /// <exception cref="ResultUnavailableException">The command is committed, but its result cannot be delivered.</exception>
    /// <exception cref="SerializationException">
    /// The command would come back changed, or it or its result type cannot be serialized. Nothing was sent.
    /// </exception>
    public async Task<Committed<T>> ProposeAsync<T>(object command, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(command);
        var payload = _codec.Encode(command);
        if (WhyTooLarge(payload) is { } why)
        {
            throw new ProposalRejectedException(RejectionReason.TooLarge, why, RequestDiagnostics.None);
        }

        using var span = RaftTracing.StartProposal(command);
        var user = command as IUserRequest;
        var request = new ProposeRequest(payload)
        {
            TraceParent = RaftTracing.TraceParentOf(span),
            IsFromHandler = HandlerScope.IsActive,
            IsUrgent = HandlerScope.IsActive || user is { IsUrgent: true },
        };
        var call = user is null
            ? new Call(request)
            : new Call(request) { Token = user.Token, IsLogin = user.IsLogin, Flow = user.Flow, Timeout = user.Timeout };
        CallResult? outcome = null;
        try
        {
            outcome = await CallAsync(call, cancellationToken).ConfigureAwait(false);
            span?.SetTag("raft.log.index", outcome.Index.Value);
            return new Committed<T>(outcome.Index, _codec.ResultOf<T>(outcome.Result, command));
        }
        catch (SerializationException cause) when (outcome is not null)
        {
            throw new ResultUnavailableException(outcome.Index, cause.Message, outcome.Diagnostics, cause);
        }
        catch (Exception cause) when (span is not null)
        {
            span.SetStatus(ActivityStatusCode.Error, cause.Message);
            throw;
        }
    }

    /// <summary>Runs a linearizable query: the result reflects every command committed before the request.</summary>
    /// <inheritdoc cref="QueryAsync{T}(object, Consistency, string?, CancellationToken)" />
    public Task<T> QueryAsync<T>(object query, CancellationToken cancellationToken = default) =>
        QueryAsync<T>(query, Consistency.Linearizable, cancellationToken: cancellationToken);

    /// <summary>Runs a query with the given consistency.</summary>
    /// <typeparam name="T">The result type; nullable if the state machine can return null.</typeparam>
    /// <param name="query">The query. Its type must be listed with <c>[JsonDerivedType]</c> or have an Akka serializer.</param>
    /// <param name="consistency">How fresh the result must be.</param>
    /// <param name="contactPoint">The server to query; null for any. Ignored for <see cref="Consistency.Linearizable"/>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="QueryFailedException">There was no answer in time, or the state machine threw an exception.</exception>
    /// <exception cref="SerializationException">
    /// The query would come back changed, or it or its result type cannot be serialized. Nothing was sent.
    /// </exception>
    public async Task<T> QueryAsync<T>(
        object query, Consistency consistency, string? contactPoint = null, CancellationToken cancellationToken = default) =>
        (await ReadAsync<T>(query, consistency, contactPoint, cancellationToken).ConfigureAwait(false)).Result;

    /// <summary>Gets one server's status.</summary>
    /// <param name="contactPoint">The server: <c>akka.tcp://system@host:port/user/raft</c>, or the address without the path.</param>
    /// <param name="withDigest">Whether to include the last state digest that the server compared with the others.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ContactUnreachableException">The server did not answer in time.</exception>
    public Task<RaftStatus> StatusAsync(string contactPoint, bool withDigest = false, CancellationToken cancellationToken = default) =>
        StatusAsync(new GetStatus(withDigest), contactPoint, cancellationToken);

    /// <summary>Makes one server take a snapshot now and compact its log.</summary>
    /// <param name="contactPoint">The server: <c>akka.tcp://system@host:port/user/raft</c>, or the address without the path.</param>
    /// <param name="cancellationToken">Cancels the wait. The snapshot may still be taken.</param>
    /// <returns>The server's status, once a snapshot covers everything applied before the call.</returns>
    /// <exception cref="ContactUnreachableException">The server did not answer in time.</exception>
    /// <exception cref="InvalidOperationException">The server is down, denies permission, or cannot take a snapshot.</exception>
    public async Task<RaftStatus> TakeSnapshotAsync(string contactPoint, CancellationToken cancellationToken = default)
    {
        if (!Token.IsEmpty)
        {
            // A follower must apply the login before it can accept the token.
            await CallAsync(new QueryRequest(null, Consistency.LinearizableLocal), cancellationToken, contactPoint).ConfigureAwait(false);
        }

        var first = await StatusAsync(new GetStatus(), contactPoint, cancellationToken).ConfigureAwait(false);
        var status = first;
        while (true)
        {
            if (status.DownReason is { } down)
            {
                throw new InvalidOperationException($"{status.Server} is down: {down}.");
            }

            if (!status.TakesSnapshots)
            {
                throw new InvalidOperationException(
                    $"{status.Server} cannot take snapshots. It needs akka-raft.snapshot-directory,"
                    + $" and an {nameof(ISnapshotStateMachine)}.");
            }

            if (status.SnapshotIndex >= first.LastApplied)
            {
                return status;
            }

            if (status.SnapshotFailures > first.SnapshotFailures
                && status.Problems.FirstOrDefault(problem => problem.Kind == ProblemKind.SnapshotsFail) is { } failure)
            {
                throw new InvalidOperationException($"{failure.Description}.");
            }

            var request = new TakeSnapshotRequest(first.LastApplied);
            status = await StatusAsync(request, contactPoint, cancellationToken).ConfigureAwait(false);
            await System.PollDelayAsync(PollInterval, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Forms a new cluster, as <c>akkaraft form</c> does. Servers without data wait for this, unless all members are on loopback. All
    /// members must be running. Call it when an operator asks for it, and never at each start: that would replace lost data with an empty
    /// cluster. It needs a member's certificate.
    /// </summary>
    /// <param name="contactPoint">The address of any member.</param>
    /// <param name="cancellationToken">Cancels the wait. The order then ends within seconds.</param>
    /// <returns>False if the cluster already exists. Nothing is changed then.</returns>
    /// <exception cref="ContactUnreachableException">The server did not answer in time.</exception>
    /// <exception cref="InvalidOperationException">The server refuses, for example because it is waiting to be added.</exception>
    /// <exception cref="TimeoutException">The cluster was not formed within the client's timeout. The message says why.</exception>
    public async Task<bool> FormClusterAsync(string contactPoint, CancellationToken cancellationToken = default)
    {
        var before = await StatusAsync(contactPoint, withDigest: false, cancellationToken).ConfigureAwait(false);
        if (before.KnowsOfCluster)
        {
            return false;
        }

        var status = await FormClusterWithoutAsync(contactPoint, [], cancellationToken).ConfigureAwait(false);
        return status.History != 0 ? true : throw new TimeoutException(FormationText.NotFormed(status));
    }

    /// <summary>
    /// Forms a new cluster without waiting for the absent members; they must join later. Normally, all members must first confirm that they
    /// have no data. If an absent member does have data, the new cluster will not contain that data.
    /// </summary>
    /// <param name="contactPoint">The address of a member. The call has no effect if that member is already in a cluster.</param>
    /// <param name="absent">The members to leave out.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The server's status. It has a <see cref="RaftStatus.History"/> if the cluster formed within the client's timeout.</returns>
    /// <exception cref="ContactUnreachableException">The server did not answer in time.</exception>
    /// <exception cref="InvalidOperationException">Another member has data, or an absent server is running or not a member.</exception>
    public async Task<RaftStatus> FormClusterWithoutAsync(
        string contactPoint, IEnumerable<ServerId> absent, CancellationToken cancellationToken = default)
    {
        var order = new FormClusterRequest([.. absent]);
        var status = await StatusAsync(order, contactPoint, cancellationToken).ConfigureAwait(false);

        // The order ends soon after its last repetition, so it cannot form a cluster when nobody is waiting for that.
        for (var waited = TimeSpan.Zero; status.History == 0 && waited < _settings.Timeout; waited += PollInterval)
        {
            await System.PollDelayAsync(PollInterval, cancellationToken).ConfigureAwait(false);
            var answer = (await CallAsync(order, cancellationToken, contactPoint).ConfigureAwait(false)).Status!;

            // The server may hear of the new cluster before it has joined it, and refuses the order meanwhile.
            status = answer.Status.KnowsOfCluster ? answer.Status : StatusIn(answer);
        }

        return status;
    }

    /// <summary>Writes a consistent backup that includes every command committed before the call. The cluster stays available.</summary>
    /// <param name="target">Receives the backup, in the snapshot file format.</param>
    /// <param name="contactPoint">The server that takes the backup, preferably a follower.</param>
    /// <param name="cancellationToken">Cancels the backup.</param>
    /// <exception cref="QueryFailedException">The server did not answer or cannot take a backup. Discard the output.</exception>
    /// <exception cref="InvalidDataException">The received data differs from what the server wrote.</exception>
    public async Task<BackupSummary> BackupAsync(Stream target, string contactPoint, CancellationToken cancellationToken = default)
    {
        var download = new BackupDownload(this, contactPoint);
        try
        {
            download.StayWith(await StatusAsync(contactPoint, withDigest: false, cancellationToken).ConfigureAwait(false));
        }
        catch (ContactUnreachableException silence)
        {
            throw new QueryFailedException($"{contactPoint} does not answer", silence.Diagnostics, cause: silence);
        }

        try
        {
            return await download.WriteToAsync(target, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            await download.WhenDroppedAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Stops the client. Pending requests fail, and new ones throw <see cref="ObjectDisposedException"/>.</summary>
    public void Dispose() => _route.Dispose();

    /// <summary>Runs a query, and also returns the last entry that the state machine had applied.</summary>
    internal async Task<(LogIndex Index, T Result)> ReadAsync<T>(
        object query, Consistency consistency, string? contactPoint = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(query);
        var payload = _codec.Encode(query);
        if (WhyTooLarge(payload) is { } why)
        {
            throw new QueryFailedException(why, RequestDiagnostics.None, RejectionReason.TooLarge) { IsFinal = true };
        }

        using var span = RaftTracing.StartQuery(query);
        try
        {
            var request = new QueryRequest(payload, consistency) { IsUrgent = query is BackupQuery };
            var outcome = await CallAsync(request, cancellationToken, contactPoint).ConfigureAwait(false);
            span?.SetTag("raft.log.index", outcome.Index.Value);
            return (outcome.Index, DecodeAnswer<T>(outcome, query));
        }
        catch (Exception cause) when (span is not null)
        {
            span.SetStatus(ActivityStatusCode.Error, cause.Message);
            throw;
        }
    }

    internal Task<CallResult> CallAsync(ClientRequest request, CancellationToken cancellationToken, string? contactPoint = null)
    {
        // A command carries its own token, if the state machine has users.
        if (!Token.IsEmpty && request.Token.IsEmpty && request is not ProposeRequest { Entry: Command })
        {
            request = request with { Token = Token };
        }

        return CallAsync(new Call(request, contactPoint is null ? null : _route.PathOf(contactPoint)), cancellationToken);
    }

    internal Task<CallResult> CallAsync(Call call, CancellationToken cancellationToken)
    {
        var patience = call.IsCommand ? _commandPatience : _queryPatience;
        call.Cancellation = cancellationToken;
        call.Patience = patience;
        if (!_route.TryAdd(call))
        {
            return Task.FromException<CallResult>(new ObjectDisposedException(typeof(RaftClient).FullName));
        }

        return patience.WaitAsync(System.Resumed(call.Task), cancellationToken);
    }

    private async Task<RaftStatus> StatusAsync(ServerRequest request, string contactPoint, CancellationToken cancellationToken)
    {
        var outcome = await CallAsync(request, cancellationToken, contactPoint).ConfigureAwait(false);
        return StatusIn(outcome.Status!);
    }

    private static RaftStatus StatusIn(StatusAnswer answer) =>
        answer.Refusal is null ? answer.Status : throw new InvalidOperationException($"{answer.Status.Server} refused: {answer.Refusal}.");

    private string? WhyTooLarge(Command payload) => payload.Data.Length <= _settings.MaxCommandBytes
        ? null
        : $"it has {payload.Data.Length} bytes, but akka-raft.max-command-size is {_settings.MaxCommandBytes}. Split it, or raise the "
            + "limit on all servers and clients. If the limit is set to auto, raise akka.remote.dot-netty.tcp.maximum-frame-size";

    private static string? OwnServerId(Config config, string? name) =>
        config.GetString($"{NamedSettings.SectionOf(name)}.server-id") ?? config.GetString("akka-raft.server-id");

    private T DecodeAnswer<T>(CallResult outcome, object query)
    {
        try
        {
            return _codec.ResultOf<T>(outcome.Result, query);
        }
        catch (SerializationException cause)
        {
            var why = $"its result cannot be read: {cause.Message}";
            throw new QueryFailedException(why, outcome.Diagnostics, cause: cause) { IsFinal = !Core.Engine.OutOfMemory.IsCauseOf(cause) };
        }
    }
}

/// <summary>The log index and the result of a committed and applied command.</summary>
public readonly record struct Committed<T>(LogIndex Index, T Result);

/// <summary>A backup of a cluster's state.</summary>
/// <param name="Index">The last entry included in the backup.</param>
/// <param name="Term">That entry's term.</param>
/// <param name="SizeBytes">The backup's size in bytes.</param>
/// <param name="Checksum">The backup's SHA-256, in lower-case hexadecimal.</param>
public sealed record BackupSummary(LogIndex Index, Term Term, long SizeBytes, string Checksum);
