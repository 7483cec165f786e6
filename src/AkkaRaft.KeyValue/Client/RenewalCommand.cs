using AkkaRaft.Core.Membership;
using AkkaRaft.Dispatch;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using Google.Protobuf;

namespace AkkaRaft.KeyValue.Client;

/// <summary>The renewals that share a command. Each gets the response that a command of its own would have had.</summary>
#pragma warning disable CA1001 // A CancellationTokenSource without a timer has nothing to dispose of.
internal sealed class RenewalCommand
#pragma warning restore CA1001
{
    private readonly RaftClient _client;
    private readonly Func<IMessage, Task<StoreResponse>> _propose;
    private readonly List<long> _leases = [];
    private readonly TaskCompletionSource<Task<StoreResponse>[]> _responses = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _abandoned = new();

    /// <summary>The callers that still wait. Until the command is sent, it counts as one of them, because others may join.</summary>
    private int _waiters = 1;

    public RenewalCommand(RaftClient client, Proposer propose, Renewer renewer)
    {
        _client = client;
        _propose = command => propose(command, renewer, _abandoned.Token);
        Ended = client.System.Resumed(_responses.Task);
    }

    /// <summary>Commits a command.</summary>
    public delegate Task<StoreResponse> Proposer(IMessage command, Renewer renewer, CancellationToken cancellationToken);

    public int Count => _leases.Count;

    /// <summary>Completes with an ended task for each lease, and never fails itself.</summary>
    public Task<Task<StoreResponse>[]> Ended { get; }

    /// <summary>Adds a lease. Do not call this concurrently, or after <see cref="Send"/>.</summary>
    public Renewal Add(long lease)
    {
        Interlocked.Increment(ref _waiters);
        _leases.Add(lease);
        return new Renewal(this, _leases.Count - 1);
    }

    public void Send()
    {
        Leave();
        _ = SendAsync();
    }

    /// <summary>Cancels the command if nobody else waits for it. It would only delay the next holders of its leases.</summary>
    public void Leave()
    {
        if (Interlocked.Decrement(ref _waiters) == 0)
        {
            _abandoned.Cancel();
        }
    }

    private static Task<StoreResponse> ResponseOf(Task<StoreResponse> shared, int place)
    {
        if (shared is not { IsCompletedSuccessfully: true, Result: { Body: LeasesKeptAlive renewed } response })
        {
            return shared;
        }

        var timeToLive = renewed.TimesToLive[place];
        IMessage body = timeToLive == 0 ? StoreErrors.LeaseNotFound : new LeaseState { TimeToLive = timeToLive };
        return Task.FromResult(response with { Body = body });
    }

    private async Task SendAsync()
    {
        var responses = await TrySendSharedAsync().ConfigureAwait(false) ?? [.. _leases.Select(SendAlone)];

        // Each caller gets its failure from its own task.
        Task all = Task.WhenAll(responses);
        await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _responses.SetResult(responses);
    }

    /// <summary>Returns null if each lease needs a command of its own.</summary>
    private async Task<Task<StoreResponse>[]?> TrySendSharedAsync()
    {
        if (_leases.Count == 1 || _client.Format < ClusterFormat.SharedRenewals)
        {
            return null;
        }

        var shared = _propose(new KeepLeasesAlive { Ids = { _leases } });
        await ((Task)shared).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // The user may lack the permission for only one of the leases.
        var isDenied = shared.IsCompletedSuccessfully && (await shared.ConfigureAwait(false)).Is(StoreErrors.Denied);
        return isDenied ? null : [.. _leases.Select((_, place) => ResponseOf(shared, place))];
    }

    private Task<StoreResponse> SendAlone(long lease) => _propose(new KeepLeaseAlive { Id = lease });
}

/// <summary>One lease's place in a command.</summary>
internal readonly record struct Renewal(RenewalCommand Command, int Place)
{
    public async ValueTask<StoreResponse> ResponseAsync(CancellationToken cancellationToken)
    {
        Task<StoreResponse>[] responses;
        try
        {
            responses = await Command.Ended.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            Command.Leave();
            throw;
        }

        return await responses[Place].ConfigureAwait(false);
    }
}
