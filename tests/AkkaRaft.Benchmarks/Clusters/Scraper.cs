namespace AkkaRaft.Benchmarks.Clusters;

/// <summary>Scrapes the nodes' metrics once a second, which is more often than Prometheus would.</summary>
internal sealed class Scraper : IAsyncDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private readonly CancellationTokenSource _stop = new();
    private readonly HttpClient _http = new();
    private readonly Task _loop;
    private int _answered;

    /// <param name="ports">The nodes' HTTP ports.</param>
    public Scraper(IReadOnlyList<int> ports) => _loop = Task.WhenAll(ports.Select(port => LoopAsync(port, _stop.Token)));

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _loop;
        _http.Dispose();
        _stop.Dispose();
        Console.WriteLine($"{Volatile.Read(ref _answered)} scrapes were answered");
    }

    private async Task LoopAsync(int port, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(Interval);
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await _http.GetByteArrayAsync($"http://127.0.0.1:{port}/metrics", stop);
                Interlocked.Increment(ref _answered);
                await timer.WaitForNextTickAsync(stop);
            }
            catch (HttpRequestException)
            {
                // The node is starting, or the benchmark has killed it. Try again in a second.
                await Task.Delay(Interval, CancellationToken.None);
            }
            catch (OperationCanceledException)
            {
                return;
            }
        }
    }
}
