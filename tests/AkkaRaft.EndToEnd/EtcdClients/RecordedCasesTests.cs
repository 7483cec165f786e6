using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using AkkaRaft.EndToEnd.Harness;

namespace AkkaRaft.EndToEnd.EtcdClients;

/// <summary>
/// Replays <c>cases.json</c>: requests to an empty etcd 3.5.30, in order, with its responses. <c>$any</c> matches every value, and
/// <c>$remaining</c> a time up to the granted TTL. Any other <c>$name</c> stands for the value that it first matches.
/// </summary>
[Trait("Lane", "nightly-etcd")]
public sealed class RecordedCasesTests : IDisposable
{
    /// <summary>By case and field. docs/guide/etcd.md explains the differences.</summary>
    private static readonly string[] KnownDifferences =
    [
        // A misspelled name of an enum is refused, not ignored.
        .. Enumerable.Range(70, 2).SelectMany(number => FieldsOf(number, "header", "kvs", "count", "code", "message")),
        "70 status", "71 status",

        // The wording of JSON parse errors.
        "72 body.message", "73 body.message",

        // /v3alpha works.
        "76 status", "76 body",

        // Here etcd answered a progress request before the requests that came earlier.
        "164 stream[0].result.watch_id", "164 stream[0].result.created", "164 stream[1].result.watch_id", "164 stream[2].result.watch_id",
        "164 stream[2].result.created",

        // As in etcd 3.7, the status has more fields, and a token may follow "Bearer".
        .. FieldsOf(178, "storageVersion", "dbSizeQuota", "downgradeInfo"),
        .. FieldsOf(228, "header", "kvs", "count", "code", "message"),
        "228 status",
    ];

    private readonly HttpClient _http = new();
    private readonly Dictionary<string, string> _bound = [];
    private readonly Dictionary<string, string> _differences = [];

    [Fact]
    public async Task A_new_node_responds_like_etcd_except_for_the_known_differences()
    {
        await using var cluster = await TestCluster.StartWithEtcdAsync(nodes: 1, TestCluster.NoElections);
        _http.BaseAddress = new Uri(cluster.EtcdUrls[0]);
        var cases = JsonNode.Parse(File.ReadAllText(EtcdTools.FileOf("cases.json")))!["cases"]!.AsArray();

        foreach (var recorded in cases)
        {
            using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(60));
            var failure = await Record.ExceptionAsync(() => ReplayAsync(recorded!, deadline.Token));
            Assert.True(failure is null, $"Case {recorded!["number"]} failed: {failure}\nBefore it: {string.Join('\n', _differences)}");
        }

        Assert.Equal(254, cases.Count);
        var unknown = _differences.ExceptBy(KnownDifferences, difference => difference.Key).ToList();
        Assert.True(unknown.Count == 0, string.Join('\n', unknown));
        Assert.Empty(KnownDifferences.Except(_differences.Keys));
    }

    public void Dispose() => _http.Dispose();

    private async Task ReplayAsync(JsonNode recorded, CancellationToken deadline)
    {
        var number = recorded["number"];
        using var response = await SendAsync(recorded, deadline);
        using var body = new StreamReader(await response.Content.ReadAsStreamAsync(deadline));
        Compare($"{number} status", recorded["status"], (int)response.StatusCode);
        if (recorded["stream"] is not JsonArray steps)
        {
            Compare($"{number} body", recorded["response"] ?? recorded["text"], Parse(await body.ReadToEndAsync(deadline)));
            return;
        }

        foreach (var (index, step) in steps.Index())
        {
            if (step!["do"] is { } call)
            {
                using var reply = await SendAsync(call, deadline);
                reply.EnsureSuccessStatusCode();
            }
            else
            {
                Compare($"{number} stream[{index}]", step["response"], Parse(await body.ReadLineAsync(deadline)));
            }
        }
    }

    private async Task<HttpResponseMessage> SendAsync(JsonNode call, CancellationToken deadline)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, (string)call["path"]!);
        var json = (string?)call["raw"] ?? Fill(call["request"]!.ToJsonString());
        request.Content = new StringContent(json, Encoding.UTF8, "application/json");
        foreach (var (name, value) in call["headers"]?.AsObject() ?? [])
        {
            request.Headers.TryAddWithoutValidation(name, Fill((string)value!));
        }

        return await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, deadline);
    }

    private static IEnumerable<string> FieldsOf(int number, params string[] fields) => fields.Select(field => $"{number} body.{field}");

    private string Fill(string text) => Regex.Replace(text, @"\$\w+", name => _bound[name.Value]);

    private static JsonNode? Parse(string? text) => text is ['{', ..] ? JsonNode.Parse(text) : JsonValue.Create(text);

    private void Compare(string place, JsonNode? expected, JsonNode? actual)
    {
        if (expected is JsonObject fields && actual is JsonObject actualFields)
        {
            // Older clients need this field, which repeats the message.
            if (!fields.ContainsKey("error") && JsonNode.DeepEquals(actualFields["error"], actualFields["message"]))
            {
                actualFields.Remove("error");
            }

            foreach (var name in fields.Concat(actualFields).Select(pair => pair.Key).Distinct())
            {
                Compare($"{place}.{name}", fields[name], actualFields[name]);
            }
        }
        else if (expected is JsonArray items && actual is JsonArray actualItems && items.Count == actualItems.Count)
        {
            foreach (var (index, item) in items.Index())
            {
                Compare($"{place}[{index}]", item, actualItems[index]);
            }
        }
        else if (actual is null || !Matches(expected, actual))
        {
            _differences[place] = $"etcd: {expected?.ToJsonString()}, AkkaRaft: {actual?.ToJsonString()}";
        }
    }

    private bool Matches(JsonNode? expected, JsonNode actual) => expected?.ToString() switch
    {
        "$any" => true,
        "$remaining" => ulong.Parse((string)actual!) <= ulong.Parse((string)actual.Parent!["grantedTTL"]!),
        ['$', ..] name => _bound.TryAdd(name, (string)actual!) || _bound[name] == (string)actual!,
        _ => JsonNode.DeepEquals(expected, actual),
    };
}
