using System.Diagnostics;
using System.Globalization;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Cluster.Sharding;
using AkkaRaft.Core;
using AkkaRaft.Messages;
using AkkaRaft.Settings;
using AkkaRaft.Sharding.Client;
using AkkaRaft.Sharding.Hosting;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Sharding.Node;
using AkkaRaft.Sharding.Placement;
using AkkaRaft.Sharding.Wire;
using AkkaRaft.Wire;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding;

/// <summary>
/// The client of a region of replicated entities. It reaches any entity from any node or proxy, and applies each command exactly once.
/// The history of one entity is linearizable. There are no transactions across entities. The client is thread-safe.
/// </summary>
/// <remarks>
/// The host starts even while its node waits for its journal or for a repair. Meanwhile commands are rejected and queries fail, with the
/// reason. The status has that reason too, and subscriptions and <see cref="WhenReadyAsync"/> wait. <see cref="ClientOf"/>, backups and
/// changes of the nodes throw <see cref="InvalidOperationException"/>. On a proxy, backups and changes of the nodes always do.
/// </remarks>
public sealed class RaftRegion
{
    // Limits the memory of one call to about 20 MB, if all ids are as long as they can be.
    private const int MaxPageIds = 10_000;

    // The host's other regions may be running, and their handlers reach this region only through this node.
    private const string WaitAdvice = "If this holds up an event handler, stop this host instead of skipping the event";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);
    private readonly IRegionBackend _backend;

    internal RaftRegion(IRegionBackend backend) => _backend = backend;

    /// <summary>The region's name.</summary>
    public string Name => _backend.Name;

    /// <summary>The number of Raft groups that hold its entities.</summary>
    public int Groups => _backend.Groups;

    /// <summary>
    /// The actor that takes a <see cref="ShardingEnvelope"/>, or any message that the extractor knows. It answers with a
    /// <see cref="Raft.Reply"/>. Akka.Hosting's registry has it under the entity's class.
    /// </summary>
    public IActorRef Actor => _backend.Actor;

    internal bool HasStarted => _backend is not HostedRegion { HasStarted: false };

    internal string WhyNotStarted => Hosted.WhyNotStarted;

    /// <summary>Why this process cannot take backups or change the nodes, or null.</summary>
    internal string? WhyNoNode =>
        Hosted.Running.Setup.IsProxy ? $"this host is only a proxy of the region '{Name}'. Use one of the region's nodes" : null;

    internal RegionStatus StatusWhileStarting => new(Name, Node: "", [], []) { WaitReason = WhyNotStarted };

    internal NodeSetup Node => (NodeSetup)Hosted.Running.Setup;

    internal ActorSystem ActorSystem => Hosted.Running.System;

    /// <summary>How long a call may take.</summary>
    internal TimeSpan Timeout => Hosted.Running.Setup.ClientSettings.Timeout;

    internal IReadOnlyList<int> SampleGroups => Hosted.Running.Setup.SampleGroups;

    internal HostedRegion Hosted => _backend as HostedRegion ?? throw new InvalidOperationException(
        "A spec's region has no nodes and no placement, so it has no status and takes no backups. Use the TestKit's Status instead.");

    /// <summary>
    /// Creates the region of a spec, in virtual time. All its entities are in one group, which is the TestKit's cluster. Give the kit
    /// <see cref="RaftEntity.ForSpec{TState, TCommand, TQuery}(StateMachine{TState, TCommand, TQuery})"/> as its state machine. Commands,
    /// queries, subscriptions, listing, <see cref="Actor"/> and <see cref="Get"/> work as in a host. The status, backups and changes of the
    /// nodes throw <see cref="InvalidOperationException"/>.
    /// </summary>
    /// <typeparam name="TEntity">The entities' class.</typeparam>
    /// <param name="client">What the kit's <c>CreateClient</c> returns. Like a proxy, it outlives the servers.</param>
    /// <param name="name">The region's name.</param>
    /// <param name="extractor">Finds the entity of a message for <see cref="Actor"/> that has no envelope. Its shards are ignored.</param>
    /// <exception cref="ArgumentException">The name is invalid.</exception>
    /// <exception cref="InvalidOperationException">The spec already has a region.</exception>
    public static RaftRegion ForSpec<TEntity>(RaftClient client, string name = "entities", IMessageExtractor? extractor = null)
        where TEntity : IStateMachine
    {
        ArgumentNullException.ThrowIfNull(client);
        NamedSettings.CheckName(name);
        return new RaftRegion(new SpecRegion(client, name, typeof(TEntity), extractor ?? HashCodeMessageExtractor.Create(1, _ => null)));
    }

    /// <summary>Returns a region that <c>WithRaftRegion</c> or <c>WithRaftRegionProxy</c> has added to the system.</summary>
    /// <param name="system">The host's actor system.</param>
    /// <param name="name">The region's name; null if the host has only one.</param>
    /// <exception cref="InvalidOperationException">The host has no such region.</exception>
    public static RaftRegion Get(ActorSystem system, string? name = null)
    {
        ArgumentNullException.ThrowIfNull(system);
        List<IRegionBackend> regions = SpecRegion.Of(system) is { } spec ? [spec] : [.. HostedRegions.Of(system).Values];
        if (regions.FindAll(region => name is null || region.Name == name) is [var only])
        {
            return new RaftRegion(only);
        }

        var names = string.Join(", ", regions.Select(region => $"'{region.Name}'"));
        throw new InvalidOperationException((regions, name) switch
        {
            ([], _) => "The host has no region. Call WithRaftRegion or WithRaftRegionProxy.",
            (_, null) => $"The host has several regions. Name one of {names}, for example with [FromKeyedServices].",
            _ => $"The host has no region named '{name}'. It has {names}.",
        });
    }

    /// <summary>
    /// Writes one backup of all regions of which a host is a node, which keeps the sagas between them intact. Otherwise it is like
    /// <see cref="BackupAsync(Stream, NoQuorumPolicy, CancellationToken)"/>. Restore each region from this file. It leaves out a region
    /// that is not formed yet (<see cref="RegionStatus.IsUnformed"/>).
    /// </summary>
    /// <param name="system">The host's actor system.</param>
    /// <param name="target">Receives a ZIP file.</param>
    /// <param name="noQuorumPolicy">What to do with a group that has no majority.</param>
    /// <param name="cancellationToken">Cancels the backup.</param>
    /// <returns>What the backup holds of each region, in the order of their names.</returns>
    /// <inheritdoc cref="BackupAsync(Stream, NoQuorumPolicy, CancellationToken)" path="/exception" />
    public static Task<IReadOnlyList<RegionBackupSummary>> BackupAllAsync(
        ActorSystem system, Stream target, NoQuorumPolicy noQuorumPolicy = NoQuorumPolicy.Fail,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(system);
        ArgumentNullException.ThrowIfNull(target);
        return AllOf(system) is [_, ..] regions
            ? new RegionBackup(regions).DeliverAsync(target, noQuorumPolicy, cancellationToken)
            : throw new InvalidOperationException("The host is not a node of any region, and a proxy takes no backups. Use a node.");
    }

    /// <summary>Proposes a command for an entity, and returns its result once it is committed and applied.</summary>
    /// <param name="entityId">Any text of 1 to 1,024 bytes in UTF-8. An entity begins with the initial state at its first command.</param>
    /// <param name="command">The command.</param>
    /// <param name="cancellationToken">Cancels the wait. A command that has already been sent may still be committed.</param>
    /// <exception cref="ArgumentException">The id is invalid, or the extractor maps it to no group.</exception>
    /// <exception cref="RaftRequestException">As for <see cref="RaftClient.ProposeAsync{T}(object, CancellationToken)"/>.</exception>
    public async Task<T> ProposeAsync<T>(string entityId, IReturns<T> command, CancellationToken cancellationToken = default)
    {
        if (!HasStarted)
        {
            throw RejectionWhileStarting();
        }

        var proposal = ClientFor(entityId, command).ProposeAsync<T>(new EntityMessage(entityId, command), cancellationToken);
        return (await proposal.ConfigureAwait(false)).Result;
    }

    /// <summary>Proposes a command that declares no result, and returns its index in the log of the entity's group.</summary>
    /// <inheritdoc cref="ProposeAsync{T}(string, IReturns{T}, CancellationToken)" />
    public Task<LogIndex> ProposeAsync(string entityId, object command, CancellationToken cancellationToken = default) => HasStarted
        ? ClientFor(entityId, command).ProposeAsync(new EntityMessage(entityId, command), cancellationToken)
        : Task.FromException<LogIndex>(RejectionWhileStarting());

    /// <summary>Runs a linearizable query on an entity. One that has had no command answers from the initial state.</summary>
    /// <exception cref="ArgumentException">The id is invalid, or the extractor maps it to no group.</exception>
    /// <exception cref="QueryFailedException">There was no answer in time, or the state machine threw an exception.</exception>
    public Task<T> QueryAsync<T>(string entityId, IReturns<T> query, CancellationToken cancellationToken = default) =>
        QueryAsync(entityId, query, Consistency.Linearizable, cancellationToken);

    /// <summary>Runs a query with a given consistency. If it needs no leader, a replica on this node answers first.</summary>
    /// <inheritdoc cref="QueryAsync{T}(string, IReturns{T}, CancellationToken)" />
    public Task<T> QueryAsync<T>(
        string entityId, IReturns<T> query, Consistency consistency, CancellationToken cancellationToken = default) => HasStarted
        ? ClientFor(entityId, query).QueryAsync<T>(new EntityMessage(entityId, query), consistency, contactPoint: null, cancellationToken)
        : Task.FromException<T>(QueryFailureWhileStarting());

    /// <summary>Streams the events of one entity, each once and in order. Positions count all events of its group.</summary>
    /// <typeparam name="TEvent">An event type, or the base type of several.</typeparam>
    /// <param name="entityId">The entity.</param>
    /// <param name="after">The position to continue after; 0 for all events. Null starts when you ask for the first event.</param>
    /// <param name="cancellationToken">Ends the subscription.</param>
    /// <exception cref="EventsCompactedException">The group no longer keeps the events after the position.</exception>
    public IAsyncEnumerable<Published<TEvent>> SubscribeAsync<TEvent>(
        string entityId, long? after = null, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(after ?? 0, nameof(after));
        return SubscribeOnceStartedAsync<TEvent>(GroupOf(entityId), entityId, after, cancellationToken);
    }

    /// <summary>
    /// Returns a page of the ids of all entities, in ordinal order. Each group answers with a linearizable read of its own. So the pages
    /// have each entity that exists the whole time exactly once, and may lack those that are created or deleted meanwhile.
    /// </summary>
    /// <param name="prefix">Lists only the ids that begin with it.</param>
    /// <param name="after">Lists only the ids after it. Pass <see cref="EntityPage.Next"/>, or null for the first page.</param>
    /// <param name="limit">The most ids in the page, from 1 to 10,000.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ArgumentException">A text is not valid Unicode or is longer than an id, or the limit is out of range.</exception>
    /// <exception cref="QueryFailedException">A group did not answer in time.</exception>
    public Task<EntityPage> ListAsync(
        string prefix = "", string? after = null, int limit = 1000, CancellationToken cancellationToken = default)
    {
        CheckIdText(prefix, nameof(prefix));
        CheckIdText(after ?? "", nameof(after));
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(limit);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limit, MaxPageIds);
        return new EntityListing(Groups, FindIdsAsync).ListAsync(prefix, after ?? "", limit, cancellationToken);
    }

    /// <summary>Counts the entities whose ids begin with a prefix. It asks each group once, and visits no entity.</summary>
    /// <exception cref="ArgumentException">The prefix is not valid Unicode, or is longer than an id.</exception>
    /// <exception cref="QueryFailedException">A group did not answer in time.</exception>
    public Task<long> CountAsync(string prefix = "", CancellationToken cancellationToken = default)
    {
        CheckIdText(prefix, nameof(prefix));
        return new EntityListing(Groups, FindIdsAsync).CountAsync(prefix, cancellationToken);
    }

    /// <summary>Returns the group that holds an entity. It is the shard id that the extractor gives it.</summary>
    /// <exception cref="ArgumentException">The id is invalid, or the extractor maps it to no group.</exception>
    public int GroupOf(string entityId) => GroupOf(entityId, message: null);

    /// <summary>
    /// Returns the client of one group, to subscribe to all its events, skip an entry or take its status. Its contact points are the ids of
    /// nodes. It needs no disposal, and it cannot send commands or queries to entities.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">There is no such group.</exception>
    public RaftClient ClientOf(int group)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(group);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(group, Groups);
        return _backend.ClientOf(group);
    }

    /// <summary>
    /// Waits until this node is part of the region, and each of its replicas has caught up with a leader. A rolling restart may then go on
    /// with the next node, unless a third one is down. A node that has lost its data also waits until its former replicas have been
    /// replaced. After a restore, all nodes wait until each group has its three voters. A proxy waits until it reaches a majority of each
    /// group.
    /// </summary>
    public async Task WhenReadyAsync(CancellationToken cancellationToken = default)
    {
        // A spec's servers start when it first waits for something, and its client waits for their leader.
        if (_backend is SpecRegion)
        {
            return;
        }

        while (!HasStarted || !await IsReadyAsync(cancellationToken).ConfigureAwait(false))
        {
            await Task.Delay(PollInterval, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the placement, the leaders and the problems of all groups. It asks each node once, and wakes no group.</summary>
    public async Task<RegionStatus> StatusAsync(CancellationToken cancellationToken = default) => HasStarted
        ? (await CollectReportsAsync(new Proto.ReportRequest(), cancellationToken).ConfigureAwait(false)).Status
        : StatusWhileStarting;

    /// <summary>
    /// Forms a new region, as <c>akkaraft form</c> does. Nodes without data wait for this, unless all are on loopback. Call it when an
    /// operator asks for it, and never at each start: that would replace lost data with an empty region.
    /// </summary>
    /// <param name="cancellationToken">Cancels the wait. The order then ends within seconds.</param>
    /// <returns>False if the region already exists. Nothing is changed then.</returns>
    /// <exception cref="InvalidOperationException">This host is a proxy, or is still opening its data.</exception>
    /// <exception cref="TimeoutException">The region was not formed within the client's timeout. The message says why.</exception>
    public async Task<bool> FormAsync(CancellationToken cancellationToken = default)
    {
        var wasOrdered = false;
        var waited = Stopwatch.StartNew();
        while (await ViewAsync(cancellationToken).ConfigureAwait(false) is { Map: null } view)
        {
            if (waited.Elapsed > Timeout)
            {
                throw new TimeoutException($"Gave up waiting, because {view.WaitReason}.");
            }

            wasOrdered |= await OrderFormationAsync(cancellationToken).ConfigureAwait(false);
            await Task.Delay(PollInterval, cancellationToken).ConfigureAwait(false);
        }

        return wasOrdered;
    }

    /// <summary>
    /// Lets the event handlers and timers of a restored copy act, in all groups. If a group fails, the others are still released, and
    /// repeating the call is safe. See <see cref="RaftEvents.ReleaseHoldAsync"/>.
    /// </summary>
    /// <exception cref="RaftRequestException">A group has refused, or has not answered.</exception>
    public Task ReleaseHoldAsync(CancellationToken cancellationToken = default) =>
        Task.WhenAll(Enumerable.Range(0, Groups).Select(group => ClientOf(group).ReleaseHoldAsync(cancellationToken)));

    /// <summary>
    /// Moves all replicas off a node, whether it is running or gone permanently. The task ends when that decision is committed. Keep a
    /// running node up until <see cref="RegionStatus.GroupsUsing"/> is 0. It gets replicas again only with an empty data directory.
    /// </summary>
    /// <param name="node">The node's id or address, as in <see cref="RegionStatus.Nodes"/>.</param>
    /// <param name="cancellationToken">Cancels the wait. The node may still be removed.</param>
    /// <exception cref="InvalidOperationException">The node is unknown, or fewer than three nodes would remain.</exception>
    /// <exception cref="RaftRequestException">The group that stores the placement has no leader.</exception>
    /// <exception cref="TimeoutException">The removal is committed, but this node cannot save the new placement.</exception>
    public async Task RemoveNodeAsync(string node, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(node);
        RequireNode();
        var view = await ViewAsync(cancellationToken).ConfigureAwait(false);
        var known = view.Map ?? throw new InvalidOperationException($"No node can be removed, because {view.WaitReason}.");
        var map = await new PlacementClient(CreateClient(RegionGroup.Placement)).RemoveAsync(known, node, cancellationToken)
            .ConfigureAwait(false);
        await AdoptAsync(map, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Gives up nodes whose disks are lost. Each group that has no majority without them goes on from its most complete survivor, in a new
    /// history. <b>It loses the acknowledged commands that only those nodes had.</b> The other groups lose nothing. The task ends when
    /// that is decided, and a recovered group accepts commands once it has three voters again. Repeating the call is safe.
    /// </summary>
    /// <param name="lostNodes">Their ids or addresses, as in <see cref="RegionStatus.Nodes"/>. They can never return.</param>
    /// <param name="cancellationToken">Cancels the wait. The recovery may still happen.</param>
    /// <exception cref="InvalidOperationException">
    /// A node is unknown or still reachable, another node with replicas is unreachable, or fewer than three nodes run. Nothing has changed.
    /// </exception>
    /// <exception cref="RaftRequestException">The group that stores the placement has a majority, but did not answer.</exception>
    /// <exception cref="TimeoutException">The node that runs the recovery did not answer.</exception>
    public Task<RegionRecoverySummary> RecoverAsync(IEnumerable<string> lostNodes, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(lostNodes);
        RequireNode();
        List<string> named = [.. lostNodes];
        return named.Count > 0
            ? Hosted.Running.Recovery.RunAsync(named, cancellationToken)
            : throw new ArgumentException("Name at least one node. RegionStatus.Nodes lists them.", nameof(lostNodes));
    }

    /// <inheritdoc cref="BackupAsync(Stream, NoQuorumPolicy, CancellationToken)" />
    public Task<RegionBackupSummary> BackupAsync(Stream target, CancellationToken cancellationToken = default) =>
        BackupAsync(target, NoQuorumPolicy.Fail, cancellationToken);

    /// <summary>
    /// Writes a backup of all groups, for <see cref="RaftRegionOptions.RestoreFrom"/>. It includes every command that was committed before
    /// the call. The event handlers pause while the groups capture their states, so that sagas within the region stay intact. Commands go
    /// on. For sagas between regions, use <see cref="BackupAllAsync"/>.
    /// </summary>
    /// <param name="target">
    /// Receives a ZIP file. After an exception, it cannot be restored. If another node restarts, the backup truncates the stream and begins
    /// again. A stream that cannot seek, such as the body of an HTTP response, gets nothing until the backup is complete. The data
    /// directory then needs room for it.
    /// </param>
    /// <param name="noQuorumPolicy">What to do with a group that has no majority. The default is to fail.</param>
    /// <param name="cancellationToken">Cancels the backup.</param>
    /// <exception cref="RaftRequestException">A group did not answer.</exception>
    /// <exception cref="InvalidOperationException">
    /// The region is not formed yet, a group has no majority, or a node that did not pause its handlers may have led a group.
    /// </exception>
    public async Task<RegionBackupSummary> BackupAsync(
        Stream target, NoQuorumPolicy noQuorumPolicy, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(target);
        RequireNode();
        return (await new RegionBackup([this]).DeliverAsync(target, noQuorumPolicy, cancellationToken).ConfigureAwait(false))[0];
    }

    /// <inheritdoc cref="HostedRegions.WithData" />
    internal static IReadOnlyList<RaftRegion> AllOf(ActorSystem system) =>
        [.. HostedRegions.WithData(system).Select(hosted => new RaftRegion(hosted))];

    internal Task<NodeView> ViewAsync(CancellationToken cancellationToken) =>
        AskNodeAsync<NodeView>(new GetNodeView(new Proto.ReportRequest()), cancellationToken);

    /// <summary>Sends a request to this node, and to all that it can reach.</summary>
    internal async Task<NodeReports> CollectReportsAsync(Proto.ReportRequest request, CancellationToken cancellationToken)
    {
        var view = await AskNodeAsync<NodeView>(new GetNodeView(request), cancellationToken).ConfigureAwait(false);
        return await RegionStatusCollector.RunAsync(Name, view, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Passes a new placement to the nodes, and waits until this one has it on disk.</summary>
    /// <exception cref="TimeoutException">This node cannot save it.</exception>
    internal async Task AdoptAsync(PlacementMap map, CancellationToken cancellationToken)
    {
        Hosted.Running.Node.Tell(new MapCommitted(map));
        var waited = Stopwatch.StartNew();
        while ((await ViewAsync(cancellationToken).ConfigureAwait(false)).Map?.Version < map.Version)
        {
            if (waited.Elapsed > Timeout)
            {
                throw new TimeoutException("This node has passed on the new placement, but has not saved it. Check its log and its disk.");
            }

            await Task.Delay(PollInterval, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Passes an operator's order to the node, and returns whether it has taken it.</summary>
    internal async Task<bool> OrderFormationAsync(CancellationToken cancellationToken)
    {
        // A proxy can still tell that the region exists.
        if ((await ViewAsync(cancellationToken).ConfigureAwait(false)).Map is not null)
        {
            return false;
        }

        RequireNode();
        return await AskNodeAsync<bool>(new FormRegion(), cancellationToken).ConfigureAwait(false);
    }

    internal RaftClient CreateClient(int group) => Hosted.Running.CreateClient(group);

    internal int GroupOf(string entityId, object? message)
    {
        ArgumentException.ThrowIfNullOrEmpty(entityId);
        CheckIdText(entityId, nameof(entityId));
        var shard = _backend.ShardOf(entityId, message);
        if (!int.TryParse(shard, NumberStyles.None, CultureInfo.InvariantCulture, out var group) || group >= Groups)
        {
            throw new ArgumentException(
                $"The extractor maps '{entityId}' to the shard '{shard}', but the groups are 0 to {Groups - 1}.", nameof(entityId));
        }

        return group;
    }

    private static void CheckIdText(string text, string parameter)
    {
        // Half of a surrogate pair would become another character in the log, and so name another entity. The encoder refuses it.
        ArgumentNullException.ThrowIfNull(text, parameter);
        if (StoredText.StrictUtf8.GetByteCount(text) > EntityPayload.MaxIdBytes)
        {
            throw new ArgumentException($"An entity's id may have up to {EntityPayload.MaxIdBytes} bytes in UTF-8.", parameter);
        }
    }

    private async Task<Proto.IdPage> FindIdsAsync(int group, Proto.IdQuery query, CancellationToken cancellationToken)
    {
        if (!HasStarted)
        {
            throw QueryFailureWhileStarting();
        }

        return (await ClientOf(group).QueryAsync<IdPage>(new IdQuery(query), cancellationToken).ConfigureAwait(false)).Page;
    }

    /// <summary>Waits until the node has started, and then streams the events.</summary>
    /// <remarks>An exception would end a subscriber's background service, and with it the host, before a repair could finish.</remarks>
    private async IAsyncEnumerable<Published<TEvent>> SubscribeOnceStartedAsync<TEvent>(
        int group, string entityId, long? after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        while (!HasStarted)
        {
            await Task.Delay(PollInterval, cancellationToken).ConfigureAwait(false);
        }

        await foreach (var each in ClientOf(group).SubscribeToEntityAsync<TEvent>(entityId, after, cancellationToken).ConfigureAwait(false))
        {
            yield return each;
        }
    }

    private void RequireNode()
    {
        if (WhyNoNode is { } why)
        {
            throw new InvalidOperationException($"Nothing was done, because {why}.");
        }
    }

    private ProposalRejectedException RejectionWhileStarting() =>
        new(RejectionReason.ShuttingDown, $"{WhyNotStarted}. {WaitAdvice}", RequestDiagnostics.None);

    private QueryFailedException QueryFailureWhileStarting() =>
        new($"{WhyNotStarted}. {WaitAdvice}", RequestDiagnostics.None, RejectionReason.ShuttingDown);

    private RaftClient ClientFor(string entityId, object message)
    {
        ArgumentNullException.ThrowIfNull(message);
        return ClientOf(GroupOf(entityId, new ShardingEnvelope(entityId, message)));
    }

    private async Task<bool> IsReadyAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await AskNodeAsync<bool>(new IsReady(), cancellationToken).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            // A node that is starting thousands of replicas on a busy machine may answer late.
            return false;
        }
    }

    private Task<T> AskNodeAsync<T>(object request, CancellationToken cancellationToken) =>
        Hosted.Running.Node.Ask<T>(request, Timeout, cancellationToken);
}
