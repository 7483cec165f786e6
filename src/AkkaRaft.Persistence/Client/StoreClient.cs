using AkkaRaft.Core;
using AkkaRaft.Persistence.Store;

namespace AkkaRaft.Persistence.Client;

/// <summary>Sends the store's commands and queries, and knows how large they may be. Thread-safe.</summary>
/// <param name="Raft">The client, whose session applies each command once.</param>
/// <param name="Settings">Its settings.</param>
internal sealed record StoreClient(RaftClient Raft, RaftClientSettings Settings)
{
    /// <summary>The room in a message for everything but its payloads, such as a persistence id, a writer and a manifest.</summary>
    public const int HeaderBytes = 8 * 1024;

    /// <summary>Two megabytes of parts can then be on their way.</summary>
    public const int MaxUploads = 8;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(100);

    /// <summary>The timestamp of the last answer to a query, or 0.</summary>
    private long _answeredAt;

    /// <summary>Limits concurrent uploads of snapshots. Events wait behind their parts, so a burst would stop other actors.</summary>
    public Permits Uploads { get; } = new(MaxUploads);

    /// <summary>Large snapshots are uploaded one after the other, each with <see cref="MaxUploads"/> parts at once.</summary>
    public Permits LargeUploads { get; } = new(1);

    public SnapshotDownloads Downloads { get; } = new();

    public CommandProgress Progress { get; } = new(Raft.TimeProvider);

    public SeenDeletions Deletions { get; private init; } = new();

    public string Namespace { get; private init; } = "";

    /// <summary>Empty, unless the requests are those of an import.</summary>
    public string ImportId { get; init; } = "";

    /// <summary>False for streams. There may be thousands, so they repeat their queries at a slower pace.</summary>
    public bool RetriesOnOverload { get; init; } = true;

    /// <summary>Whether any query was answered lately. If so, a timeout means a backlog, and not an outage.</summary>
    public bool IsAnswering =>
        Volatile.Read(ref _answeredAt) is not 0 and var last && Raft.TimeProvider.GetElapsedTime(last) < Settings.Timeout / 2;

    /// <summary>The limit of an atomic write. A command is never larger than an answer, so nodes with equal frames can read it.</summary>
    public int MaxWriteBytes => Math.Min(Settings.MaxCommandBytes - HeaderBytes, StoreLimits.MaxWriteBytes);

    /// <exception cref="ArgumentException">The store cannot have this id.</exception>
    public static void CheckId(string persistenceId)
    {
        if (StoreLimits.WhyInvalidId(persistenceId) is { } why)
        {
            throw new ArgumentException($"Raft cannot store this actor's data: {why}.", nameof(persistenceId));
        }
    }

    /// <summary>Returns a client for a namespace. It shares the connection and the limits on snapshots with this one.</summary>
    public StoreClient In(string space) => this with { Namespace = space, Deletions = new SeenDeletions() };

    /// <summary>Says why a write of this size does not fit into a command, or returns null.</summary>
    public string? WhyTooLarge(int bytes)
    {
        if (bytes <= MaxWriteBytes)
        {
            return null;
        }

        const string advice = ". To raise it, set akka.remote.dot-netty.tcp.maximum-frame-size and akka-raft.max-command-size on all nodes";
        return $"it has {bytes} bytes, and the limit is {MaxWriteBytes}{(MaxWriteBytes < StoreLimits.MaxWriteBytes ? advice : "")}";
    }

    /// <remarks>It cannot be canceled, because later requests for the same id must wait for its outcome.</remarks>
    /// <exception cref="RaftRequestException">The command was rejected, or is in doubt.</exception>
    /// <exception cref="InvalidOperationException">The store has refused the command.</exception>
    public async Task<Proto.Reply> ProposeAsync(Proto.Command command)
    {
        command.Namespace = Namespace;
        command.ImportId = ImportId;
        Progress.OnSent();
        try
        {
            var committed = await RetryOnOverloadAsync(() => Raft.ProposeAsync<Proto.Reply>(command)).ConfigureAwait(false);
            Progress.OnCommitted();
            return Checked(committed.Result);
        }
        finally
        {
            Progress.OnEnded();
        }
    }

    /// <summary>Runs a linearizable query.</summary>
    /// <exception cref="QueryFailedException">There was no answer in time.</exception>
    /// <exception cref="InvalidOperationException">The store has refused the query.</exception>
    public async Task<Proto.Reply> QueryAsync(Proto.Query query, CancellationToken cancellation)
    {
        query.Namespace = Namespace;
        query.ImportId = ImportId;
        var reply = await RetryOnOverloadAsync(() => Raft.QueryAsync<Proto.Reply>(query, cancellation)).ConfigureAwait(false);
        Volatile.Write(ref _answeredAt, Raft.TimeProvider.GetTimestamp());
        return Checked(reply);
    }

    public async Task<Proto.Page> ReadAsync(Proto.Read read, CancellationToken cancellation)
    {
        var query = new Proto.Query { Read = new Proto.Read(read) { MaxBytes = StoreLimits.PageBytes } };
        var reply = await QueryAsync(query, cancellation).ConfigureAwait(false);
        return reply.Page;
    }

    public async Task<long> HighestOfAsync(string persistenceId, CancellationToken cancellation)
    {
        var empty = await ReadAsync(new Proto.Read { PersistenceId = persistenceId }, cancellation).ConfigureAwait(false);
        return empty.End;
    }

    /// <summary>
    /// Acquires a permit for the transfer of a snapshot. Without a limit on the wait, each transfer of a long queue would begin just before
    /// its caller gives up, and none would finish. An import has no such deadline.
    /// </summary>
    /// <exception cref="TimeoutException">The earlier transfers take too long.</exception>
    public async Task AwaitTurnAsync(Permits turns, string transfers, string advice, CancellationToken cancellation)
    {
        var maxWait = ImportId.Length > 0 ? Timeout.InfiniteTimeSpan : Settings.Timeout;
        using var timeout = new CancellationTokenSource(maxWait, Raft.TimeProvider);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        try
        {
            await turns.AcquireAsync(deadline.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            throw new TimeoutException($"The snapshot has waited {maxWait.TotalSeconds} seconds for the {transfers} of others. {advice}");
        }
    }

    /// <summary>
    /// Repeats a rejected request. A failure would stop its actors, and their recoveries would add far more load than this does. The last
    /// attempt starts early enough to end before the default timeout of the journal's circuit breaker.
    /// </summary>
    private async Task<T> RetryOnOverloadAsync<T>(Func<Task<T>> send)
    {
        var clock = Raft.TimeProvider;
        var startedAt = clock.GetTimestamp();
        while (true)
        {
            try
            {
                return await send().ConfigureAwait(false);
            }
            catch (RaftRequestException failure) when (MayRetry(failure) && clock.GetElapsedTime(startedAt) < Settings.Timeout / 5)
            {
                await Task.Delay(RetryPause, clock).ConfigureAwait(false);
            }
        }
    }

    private bool MayRetry(RaftRequestException failure) => RetriesOnOverload && failure
        is ProposalRejectedException { Reason: RejectionReason.Overloaded } or QueryFailedException { Reason: RejectionReason.Overloaded };

    private static Proto.Reply Checked(Proto.Reply reply) =>
        reply.Refusal.Length == 0 ? reply : throw new InvalidOperationException($"The store refused the request: {reply.Refusal}.");
}
