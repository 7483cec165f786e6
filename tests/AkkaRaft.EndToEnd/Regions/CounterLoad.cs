using System.Diagnostics;
using AkkaRaft.RegionHost;
using AkkaRaft.Testing;
using AkkaRaft.Testing.Linearizability;

namespace AkkaRaft.EndToEnd.Regions;

/// <summary>
/// Callers that increment and read counters through random hosts, and record what they see. An increment returns the new count, so one that
/// is lost or applied twice makes the history non-linearizable.
/// </summary>
internal sealed class CounterLoad : IAsyncDisposable
{
    private const int Callers = 16;
    private const int Entities = 2000;

    /// <summary>Leaves most of the two cores to the starts and the moves.</summary>
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    private readonly History<Order, long> _history = new();
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly RegionProcesses _region;
    private readonly Task _callers;
    private volatile bool _isOver;
    private long _answered;

    public CounterLoad(RegionProcesses region)
    {
        _region = region;
        _callers = Task.WhenAll(Enumerable.Range(0, Callers).Select(caller => Task.Run(() => CallAsync($"c{caller}"))));
    }

    public override string ToString() => $"{Volatile.Read(ref _answered)} of {_history.Operations.Count} calls answered";

    public Task AwaitProgressAsync()
    {
        var target = Volatile.Read(ref _answered) + (5 * Callers);
        return Eventually.IsTrueAsync("answers", () => Task.FromResult(Volatile.Read(ref _answered) >= target), TimeSpan.FromMinutes(2));
    }

    /// <summary>Ends the load, reads every entity once more, and checks the history of each.</summary>
    public async Task CheckAsync()
    {
        await DisposeAsync();
        await Parallel.ForAsync(0, Entities, new ParallelOptions { MaxDegreeOfParallelism = Callers }, async (entity, _) =>
            await Eventually.IsTrueAsync("the last read", () => TryAsync("last", _region.Running[0], new ReadCount($"{entity}"))));

        var result = LinearizabilityChecker.Check(new CounterModel(), _history.Operations);
        Assert.True(result.IsLinearizable, result.Explain());
    }

    public async ValueTask DisposeAsync()
    {
        _isOver = true;
        await _callers;
    }

    private async Task CallAsync(string caller)
    {
        while (!_isOver)
        {
            await Task.Delay(Pause);

            // Half of the calls go to a few entities, so that callers meet there.
            var entity = $"{Random.Shared.Next(Random.Shared.Next(2) == 0 ? Callers / 2 : Entities)}";
            Order order = Random.Shared.Next(4) == 0 ? new ReadCount(entity) : new AddOne(entity);
            if (_region.Running is { Count: > 0 } hosts)
            {
                await TryAsync(caller, hosts[Random.Shared.Next(hosts.Count)], order);
            }
        }
    }

    private async Task<bool> TryAsync(string caller, HostProcess host, Order order)
    {
        var operation = _history.Call(caller, order, _clock.Elapsed);
        var outcome = await host.SendAsync(order);
        if (outcome.Error is null)
        {
            _history.Return(operation, outcome.Result.GetInt64(), _clock.Elapsed);
            Interlocked.Increment(ref _answered);
        }
        else if (order is ReadCount || outcome.Error.StartsWith(nameof(ProposalRejectedException), StringComparison.Ordinal))
        {
            _history.Discard(operation);
        }

        return outcome.Error is null;
    }

    private sealed class CounterModel : IModel<long, Order, long>
    {
        public long InitialState => 0;

        public (long State, long Output) Apply(long state, Order input) => input is AddOne ? (state + 1, state + 1) : (state, state);

        public string KeyOf(Order input) => input is AddOne add ? add.Entity : ((ReadCount)input).Entity;

        public bool ChangesNothing(Order input, long observed) => input is ReadCount;
    }
}
