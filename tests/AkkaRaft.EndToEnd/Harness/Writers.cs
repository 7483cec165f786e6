using System.Collections.Concurrent;
using System.Diagnostics;
using AkkaRaft.KeyValue;
using AkkaRaft.Node.Connection;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Harness;

/// <summary>Clients that write distinct keys and remember what was acknowledged.</summary>
internal sealed class Writers : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentDictionary<string, string> _sent = new();
    private readonly ConcurrentDictionary<string, string> _acknowledged = new();
    private readonly ConcurrentQueue<long> _acknowledgedAt = new();
    private readonly Lock _lock = new();
    private readonly List<ClusterConnection> _sessions = [];
    private long _lastAcknowledgement = Stopwatch.GetTimestamp();
    private TimeSpan _longestGap;
    private readonly Task _work;

    /// <summary>Each client writes about 60 times a second, which leaves CPU time for nodes that are starting.</summary>
    public Writers(TestCluster cluster, int clients)
    {
        _sessions.AddRange(Enumerable.Range(0, clients).Select(_ => cluster.StartSession(TimeSpan.FromSeconds(30))));
        _work = Task.WhenAll(_sessions.Select((session, client) => Task.Run(() => WriteAsync(session.Client, client))));
    }

    /// <summary>Every key that was sent and not refused, with its value; the write may or may not have happened.</summary>
    public IReadOnlyDictionary<string, string> Sent => _sent;

    /// <summary>Every key whose write was acknowledged, with its value.</summary>
    public IReadOnlyDictionary<string, string> Acknowledged => _acknowledged;

    /// <summary>Waits for the first write that is acknowledged after the given time.</summary>
    /// <param name="timestamp">The time, from <see cref="Stopwatch.GetTimestamp"/>.</param>
    /// <returns>The delay from that time to the acknowledgement.</returns>
    public async Task<TimeSpan> NextAcknowledgementAsync(long timestamp)
    {
        var first = 0L;
        await Eventually.IsTrueAsync("a write acknowledged after the kill", () =>
        {
            RethrowFailure();
            while (_acknowledgedAt.TryDequeue(out var at))
            {
                if (at > timestamp)
                {
                    first = at;
                    return Task.FromResult(true);
                }
            }

            return Task.FromResult(false);
        });
        return Stopwatch.GetElapsedTime(timestamp, first);
    }

    /// <summary>Returns the longest gap between acknowledged writes, across all clients, since the previous call.</summary>
    public TimeSpan TakeLongestGap()
    {
        lock (_lock)
        {
            var longest = _longestGap;
            _longestGap = TimeSpan.Zero;
            return longest;
        }
    }

    /// <summary>Records a write that the test sends itself.</summary>
    public void AddSent(string key, string value) => _sent[key] = value;

    /// <summary>Waits for more acknowledged writes.</summary>
    public Task MoreAcknowledgementsAsync(int count)
    {
        var target = _acknowledged.Count + count;
        return Eventually.IsTrueAsync($"{count} more acknowledged writes", () =>
        {
            RethrowFailure();
            return Task.FromResult(_acknowledged.Count >= target);
        });
    }

    /// <summary>Stops writing and waits for the writes in flight.</summary>
    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await _work;
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        foreach (var session in _sessions)
        {
            await session.DisposeAsync();
        }

        _stop.Dispose();
    }

    private void RethrowFailure()
    {
        if (_work.IsFaulted)
        {
            _work.GetAwaiter().GetResult();
        }
    }

    private void NoteAcknowledgement()
    {
        lock (_lock)
        {
            var now = Stopwatch.GetTimestamp();
            var gap = Stopwatch.GetElapsedTime(_lastAcknowledgement, now);
            _longestGap = gap > _longestGap ? gap : _longestGap;
            _lastAcknowledgement = now;
            _acknowledgedAt.Enqueue(now);
        }
    }

    private async Task WriteAsync(RaftClient client, int number)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(15));
        for (var i = 0; !_stop.IsCancellationRequested; i++)
        {
            await pace.WaitForNextTickAsync();
            var (key, value) = ($"{number}-{i:000000}", $"value {i} of client {number}");
            _sent[key] = value;
            try
            {
                var written = await new KeyValueClient(client).SetAsync(key, value);
                Assert.False(written.Existed, $"{key} was written once and applied before.");
                _acknowledged[key] = value;
                NoteAcknowledgement();
            }
            catch (ProposalIndeterminateException)
            {
                // The write may or may not have happened, so it still counts as sent.
            }
            catch (ProposalRejectedException)
            {
                _sent.TryRemove(key, out _);
            }
        }
    }
}
