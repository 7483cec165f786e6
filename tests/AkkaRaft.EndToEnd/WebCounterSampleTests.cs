using System.Net;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd;

/// <summary>What a process of samples/WebCounter answers when a request fails.</summary>
[Trait("Lane", "nightly-hosts")]
public sealed class WebCounterSampleTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly HttpClient _http = new(new HttpClientHandler { UseProxy = false });
    private readonly IReadOnlyList<int> _ports = Ports.Free(3);

    private string Url => $"http://127.0.0.1:{_ports[0]}";

    public void Dispose()
    {
        _http.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task A_command_that_throws_has_an_answer_of_its_own_and_changes_nothing()
    {
        using var host = await StartAsync($"a=127.0.0.1:{_ports[1]}");
        await host.UntilAsync("a leader", async () => (await AddAsync(0)).Status == HttpStatusCode.OK);
        await AddAsync(long.MaxValue);

        var (status, text) = await AddAsync(1);

        Assert.Equal(HttpStatusCode.UnprocessableEntity, status);
        Assert.Contains("had no effect", text);
        Assert.DoesNotContain("Overflow", text);
        await host.PrintsAsync("had no effect: System.OverflowException");
        Assert.Equal($"{long.MaxValue}", await _http.GetStringAsync($"{Url}/counter"));
    }

    [Fact]
    public async Task Without_a_leader_the_caller_learns_that_nothing_has_changed()
    {
        using var host = await StartAsync($"a=127.0.0.1:{_ports[1]},b=127.0.0.1:{_ports[2]}");

        var (status, text) = await AddAsync(1);

        Assert.Equal(HttpStatusCode.ServiceUnavailable, status);
        Assert.Contains("Nothing has changed", text);
        Assert.DoesNotContain("127.0.0.1", text);
        await host.PrintsAsync("The proposal was rejected");
    }

    /// <summary>Kestrel starts after the server, and throws if the host is stopping by then.</summary>
    [Fact]
    public async Task A_stop_during_the_start_exits_with_0()
    {
        using var host = Launch($"a=127.0.0.1:{_ports[1]}");
        await host.PrintsAsync("Who can get in");

        Assert.True(await host.TerminateAsync() == 0, host.Output);
        Assert.DoesNotContain("Unhandled", host.Output);
    }

    private RunningProgram Launch(string members) => new(
        _folder.Path,
        ["dotnet", ReadmeProgram.SampleAssembly("WebCounter"), "--urls", Url, "--Raft:ServerId", "a", "--Raft:Members", members]);

    private async Task<RunningProgram> StartAsync(string members)
    {
        var host = Launch(members);
        await host.PrintsAsync("Now listening on");
        return host;
    }

    private async Task<(HttpStatusCode Status, string Text)> AddAsync(long amount)
    {
        using var response = await _http.PostAsync($"{Url}/counter/{amount}", content: null);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}
