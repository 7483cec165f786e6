using System.Collections.Concurrent;
using System.Diagnostics;
using Akka.Actor;
using AkkaRaft.Persistence.Tests.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.Persistence.Tests.Faults;

/// <summary>Actors that persist tagged events, one at a time, until they are stopped or a write fails.</summary>
internal sealed class Workload
{
    public const string Tag = "load";

    private readonly ConcurrentDictionary<string, int> _confirmed = new();
    private readonly ConcurrentQueue<TimeSpan> _times = new();
    private readonly Task _running;
    private volatile bool _isEnding;

    public Workload(ActorSystem system, int actors) =>
        _running = Task.WhenAll(Enumerable.Range(0, actors).Select(number => RunAsync(system, $"actor {number}")));

    /// <summary>Why actors have stopped.</summary>
    public ConcurrentDictionary<string, Exception> Failures { get; } = new();

    public int Confirmed => _confirmed.Values.Sum();

    public TimeSpan Longest => _times.Max();

    /// <summary>Waits until each actor has had some more events confirmed.</summary>
    public async Task AdvancesAsync()
    {
        await Eventually.IsTrueAsync("the first events", () => !_confirmed.IsEmpty);
        var before = _confirmed.ToDictionary();
        await Eventually.IsTrueAsync("more events", () => !Failures.IsEmpty || before.All(old => _confirmed[old.Key] >= old.Value + 30));
        Assert.Empty(Failures);
    }

    /// <summary>Waits until all actors have failed.</summary>
    public Task FailsAsync() => _running.WaitAsync(Eventually.Timeout);

    public Task EndAsync()
    {
        _isEnding = true;
        return _running.WaitAsync(Eventually.Timeout);
    }

    /// <summary>Checks that each actor recovers exactly what was confirmed to it. A write that has failed is in doubt.</summary>
    public async Task AssertRecoveriesAsync(ActorSystem system)
    {
        foreach (var (id, confirmed) in _confirmed)
        {
            var events = await Writer.RecoverAsync(system, id);
            Assert.InRange(events.Count, confirmed, Failures.ContainsKey(id) ? confirmed + 1 : confirmed);
            Assert.Equal(Events.Numbered(events.Count), events);
        }
    }

    private async Task RunAsync(ActorSystem system, string id)
    {
        var writer = await Writer.StartAsync(system, id);
        try
        {
            for (var number = 1; !_isEnding; number++)
            {
                var start = Stopwatch.GetTimestamp();
                await writer.PersistAsync(new Labeled($"event {number}", [Tag]));
                _times.Enqueue(Stopwatch.GetElapsedTime(start));
                _confirmed[id] = number;
            }
        }
        catch (Exception failure)
        {
            Failures[id] = failure;
        }
    }
}
