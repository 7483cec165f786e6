using System.Net;
using System.Net.ServerSentEvents;
using System.Text.Json;
using System.Text.RegularExpressions;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Errors;
using AkkaRaft.Testing;
using Xunit.Abstractions;

namespace AkkaRaft.EndToEnd.Effects;

/// <summary>Three processes of samples/Seats, used over HTTP and administered with the command line.</summary>
[Trait("Lane", "nightly-hosts")]
public sealed class SeatsSampleTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly HttpClient _http = new(new HttpClientHandler { UseProxy = false });
    private readonly int _raftPort = Ports.Row(3);
    private readonly int _httpPort = Ports.Row(3);
    private readonly ITestOutputHelper _output;
    private readonly List<RunningProgram> _hosts;

    public SeatsSampleTests(ITestOutputHelper output)
    {
        _output = output;
        _hosts = [.. Enumerable.Range(1, 3).Select(Start)];
    }

    public void Dispose()
    {
        _hosts.ForEach(host => _output.WriteLine(host.Output));
        _hosts.ForEach(host => host.Dispose());
        _http.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Holds_expire_tickets_are_sent_and_the_feed_resumes_on_another_host()
    {
        for (var node = 1; node <= 3; node++)
        {
            await WhenReadyAsync(node);
        }

        await BookAsync();
        await SkipATicketThatCannotBeSentAsync();

        // The commands leave the record of the skip in the hosts' logs, and nothing else.
        const string record = "(?m)^.* port admitted .* from a caller at akka.tcp://akkaraft-client@.*$";
        Assert.Contains(_hosts, host => Regex.IsMatch(host.Output, record));
        Assert.All(_hosts, host => Assert.DoesNotMatch(
            "akkaraft-client|dead letters|Disassociated|AssociationError", Regex.Replace(host.Output, record, "")));
        await ResumeTheFeedAsync();
        await RemoveTheHandlerAsync();
        await StopWithAnOpenFeedAsync();
    }

    private async Task BookAsync()
    {
        Assert.Equal(HttpStatusCode.NoContent, await PostAsync(1, "A1/hold?guest=ann@example.com"));
        Assert.Equal(HttpStatusCode.Conflict, await PostAsync(2, "A1/hold?guest=bob@example.com"));
        Assert.Equal(HttpStatusCode.Conflict, await PostAsync(2, "A1/book?guest=bob@example.com"));
        Assert.Equal(HttpStatusCode.BadRequest, await PostAsync(2, "A2/hold?guest=bob@example.com&seconds=0"));
        Assert.Equal(HttpStatusCode.NoContent, await PostAsync(3, "A1/book?guest=ann@example.com"));
        Assert.Equal(HttpStatusCode.Conflict, await PostAsync(3, "A1/release"));

        await SomeHostPrintsAsync("to ann@example.com: seat A1 is yours.");
        Assert.Equal("""{"A1":{"guest":"ann@example.com","isBooked":true}}""", await _http.GetStringAsync($"{UrlOf(2)}/seats"));
    }

    private async Task SkipATicketThatCannotBeSentAsync()
    {
        foreach (var request in new[] { "B1/hold?guest=nobody", "B1/book?guest=nobody", "B2/hold?guest=b@x.org", "B2/book?guest=b@x.org" })
        {
            Assert.Equal(HttpStatusCode.NoContent, await PostAsync(1, request));
        }

        Assert.Equal(HttpStatusCode.NoContent, await PostAsync(1, "B3/hold?guest=b@x.org"));
        await ShowsAsync("Handler mail: position 3, backlog 4. It fails at event 4: System.FormatException: ", "handler", "list");
        var status = await ShowsAsync("akkaraft handler skip mail 4", "status");
        Assert.Contains("Pending timers: 1.\nLast event: 7.\nHandler mail: position 3, backlog 4.\n", status.ReplaceLineEndings("\n"));
        Assert.DoesNotContain(_hosts, host => host.Output.Contains("seat B2 is yours"));

        (await RunAsync("handler", "skip", "mail", "6")).AssertRefused(ExitCodes.Failure, "the next event of 'mail' is 4, not 6");
        Assert.Contains("skips event 4", (await RunAsync("handler", "skip", "mail", "4")).AssertSucceeded());

        await SomeHostPrintsAsync("seat B2 is yours");
        await ShowsAsync(
            """{"lastEvent":7,"handlers":[{"name":"mail","position":7,"backlog":0,"failedAt":null,"error":null}]}""",
            "handler", "list", "--json");
    }

    private async Task ResumeTheFeedAsync()
    {
        Assert.Equal(["1 held A1", "2 booked A1"], await ReadFeedAsync(node: 3, lastEventId: 0, count: 2));
        Assert.Equal(HttpStatusCode.NoContent, await PostAsync(3, "C1/hold?guest=cy@example.com&seconds=2"));

        _hosts[2].Dispose();
        _hosts.RemoveAt(2);

        Assert.Equal(["7 held B3", "8 held C1", "9 released C1"], await ReadFeedAsync(node: 1, lastEventId: 6, count: 3));
        using var unknown = await OpenFeedAsync(node: 2, lastEventId: 1000);
        Assert.Equal(HttpStatusCode.Gone, unknown.StatusCode);
    }

    private async Task RemoveTheHandlerAsync()
    {
        (await RunAsync("handler", "remove", "post")).AssertRefused(ExitCodes.Failure, "no event handler named 'post'", "mail");
        Assert.Contains("'mail' is removed", (await RunAsync("handler", "remove", "mail")).AssertSucceeded());

        // The list would not do as proof: the next leader registers the handler again, because it is still in the code.
        await ShowsAsync("event-handler: an operator removes the handler 'mail'", "log");
    }

    private async Task StopWithAnOpenFeedAsync()
    {
        using var feed = await OpenFeedAsync(node: 1, lastEventId: 0);

        Assert.Equal(0, await _hosts[0].TerminateAsync());
    }

    /// <summary>With this shutdown timeout, a host that waits for its open requests does not end within the test.</summary>
    private RunningProgram Start(int node) => new(
        _folder.Path,
        ["dotnet", ReadmeProgram.SampleAssembly("Seats"), $"--node={node}", $"--port={_raftPort}", $"--urls={UrlOf(node)}"],
        new Dictionary<string, string?> { ["DOTNET_SHUTDOWNTIMEOUTSECONDS"] = "3600" });

    private string UrlOf(int node) => $"http://127.0.0.1:{_httpPort + node - 1}";

    private async Task WhenReadyAsync(int node)
    {
        var host = _hosts[node - 1];
        await host.PrintsAsync("Application started");
        await host.UntilAsync("an answer", async () =>
        {
            using var response = await _http.GetAsync($"{UrlOf(node)}/seats");
            return response.IsSuccessStatusCode;
        });
    }

    private async Task<HttpStatusCode> PostAsync(int node, string path)
    {
        using var response = await _http.PostAsync($"{UrlOf(node)}/seats/{path}", content: null);
        return response.StatusCode;
    }

    private async Task<HttpResponseMessage> OpenFeedAsync(int node, long lastEventId)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, $"{UrlOf(node)}/events");
        request.Headers.Add("Last-Event-ID", $"{lastEventId}");
        return await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    private async Task<List<string>> ReadFeedAsync(int node, long lastEventId, int count)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        using var response = await OpenFeedAsync(node, lastEventId);
        Assert.Equal("text/event-stream", response.Content.Headers.ContentType?.MediaType);
        var items = SseParser.Create(await response.Content.ReadAsStreamAsync()).EnumerateAsync(deadline.Token);
        return await items.Take(count).Select(Describe).ToListAsync();

        static string Describe(SseItem<string> item)
        {
            var data = JsonElement.Parse(item.Data);
            return $"{item.EventId} {data.GetProperty("$type")} {data.GetProperty("seat")}";
        }
    }

    private Task SomeHostPrintsAsync(string text) =>
        Eventually.IsTrueAsync($"the output '{text}'", () => Task.FromResult(_hosts.Exists(host => host.Output.Contains(text))));

    private Task<string> ShowsAsync(string text, params string[] command) => Eventually.GetAsync($"the output '{text}'", async () =>
        (await RunAsync(command)).Output is var output && output.Contains(text) ? output : null);

    private async Task<CommandLineRun> RunAsync(params string[] command)
    {
        string[] connection = ["--timeout", "40", "--contact", $"seats@127.0.0.1:{_raftPort}", $"seats@127.0.0.1:{_raftPort + 1}"];
        var run = await CommandLineRun.RunAsync([.. command, .. connection]);
        _output.WriteLine($"akkaraft {string.Join(' ', command)}\n{run.Output}{run.Error}");
        return run;
    }
}
