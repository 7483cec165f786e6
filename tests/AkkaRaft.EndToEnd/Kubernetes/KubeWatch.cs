using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Kubernetes;

/// <summary>Watches a collection. Like the Go client, it continues from the last version when its stream ends.</summary>
internal sealed class KubeWatch : IAsyncDisposable
{
    private readonly ConcurrentQueue<string> _events = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _reading;

    private KubeWatch(HttpClient http, string collection, string version) => _reading = ReadAsync(http, collection, version);

    /// <summary>Each event as its type and the object's name, such as <c>ADDED one</c>.</summary>
    public IReadOnlyList<string> Events => [.. _events];

    public static async Task<KubeWatch> StartAsync(KubeApiServer server, string collection) =>
        new(server.Http, collection, (await server.GetAsync(collection)).Version());

    public Task UntilAsync(int count) => Eventually.IsTrueAsync(
        $"{count} events",
        async () =>
        {
            // A watch that has failed reports why.
            await (_reading.IsCompleted ? _reading : Task.CompletedTask);
            return _events.Count >= count;
        },
        TimeSpan.FromMinutes(2));

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task ReadAsync(HttpClient http, string collection, string version)
    {
        while (true)
        {
            using var lines = new StreamReader(await http.GetStreamAsync($"{collection}?watch=1&resourceVersion={version}", _stop.Token));
            while (await lines.ReadLineAsync(_stop.Token) is { } line)
            {
                var change = JsonNode.Parse(line)!;
                Assert.True((string?)change["type"] != "ERROR", line);
                version = change["object"]!.Version();
                _events.Enqueue($"{change["type"]} {change["object"]!.Name()}");
            }
        }
    }
}
