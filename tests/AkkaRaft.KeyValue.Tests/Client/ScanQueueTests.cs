using Akka.Actor;
using AkkaRaft.KeyValue.Client;

namespace AkkaRaft.KeyValue.Tests.Client;

/// <summary>Each test begins with a read that occupies the only thread.</summary>
public sealed class ScanQueueTests : ITimeProvider
{
    private static readonly Caller Flooder = new(Token: default, Flow: 1, TimeSpan.FromSeconds(5));

    private readonly TaskCompletionSource<string> _first = new();
    private readonly ScanQueue _queue;
    private int _reads;
    private int _rejections;

    public ScanQueueTests()
    {
        _queue = new ScanQueue(maxRunning: 1, this, () => _rejections++);
        _ = _queue.RunAsync(Flooder, requestBytes: 0, () => _first.Task.Result);
    }

    public TimeSpan HighResMonotonicClock { get; private set; }

    public TimeSpan MonotonicClock => HighResMonotonicClock;

    public DateTimeOffset Now => DateTimeOffset.UnixEpoch + MonotonicClock;

    [Fact]
    public async Task A_quiet_connection_does_not_wait_for_a_flood()
    {
        var flood = Enumerable.Range(0, 100).Select(_ => ReadAsync(Flooder)).ToList();
        var quiet = ReadAsync(Flooder with { Flow = 2 });

        _first.SetResult("");

        Assert.Equal("2", await quiet);
        Assert.Equal("101", await flood[^1]);
    }

    [Fact]
    public async Task A_read_whose_caller_has_no_time_left_does_not_run()
    {
        var late = ReadAsync(Flooder with { Timeout = TimeSpan.FromSeconds(1) });
        var patient = ReadAsync(Flooder);

        HighResMonotonicClock = TimeSpan.FromSeconds(1);
        _first.SetResult("");

        Assert.Null(await late);
        Assert.Equal(("1", 1), (await patient, _rejections));
    }

    [Fact]
    public async Task A_read_whose_caller_has_left_does_not_run_and_is_no_overload()
    {
        using var connection = new CancellationTokenSource();
        var left = ReadAsync(Flooder with { Cancellation = connection.Token });
        var patient = ReadAsync(Flooder);

        await connection.CancelAsync();
        _first.SetResult("");

        Assert.Null(await left);
        Assert.Equal(("1", 0), (await patient, _rejections));
    }

    [Fact]
    public async Task A_connection_has_at_most_128_MiB_of_reads_waiting()
    {
        var flood = Enumerable.Range(0, 40).Select(_ => ReadAsync(Flooder, requestBytes: 4 << 20)).ToList();

        _first.SetResult("");

        Assert.Equal(("32", 8), (await flood[31], _rejections));
    }

    private Task<string?> ReadAsync(Caller caller, int requestBytes = 0) =>
        _queue.RunAsync(caller, requestBytes, () => $"{Interlocked.Increment(ref _reads)}");
}
