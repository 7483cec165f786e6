using System.Text.Json;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.KeyValue;

namespace AkkaRaft.EndToEnd.Commands;

/// <summary><c>akkaraft log</c> on the store, while its only node runs and after it has stopped.</summary>
[Trait("Lane", "nightly-commands")]
public sealed class LogCommandTests
{
    private const string Position = @"(?m)^ +\d+  20\d\d-\d\d-\d\d \d\d:\d\d:\d\dZ  term \d+  ";

    [Fact]
    public async Task The_log_reads_like_what_the_user_did_and_says_what_did_not_take_effect()
    {
        await using var cluster = TestCluster.Start(nodes: 1);
        var began = DateTime.UtcNow;
        await cluster.SetAsync("colour", "blue");
        var ended = DateTime.UtcNow;
        var store = cluster.Session.KeyValue;
        await store.CompareAndSetAsync("colour", "red", "green");
        await Assert.ThrowsAsync<LeaseLostException>(() => store.SetAsync("held", "yes", lease: 7));
        await store.SetAsync("long", new string('x', 3007));
        string[] log = ["log", "--from", "1", "--contact", new Uri(cluster.Contacts[0]).Authority];

        var text = await CommandLineRun.RunAsync(log);
        var files = await CommandLineRun.RunAsync("log", cluster.DataFolder(0), "--from", "1");
        var json = JsonElement.Parse((await CommandLineRun.RunAsync([.. log, "--json"])).AssertSucceeded()).GetProperty("entries");

        Assert.Matches($"{Position}no-op: a new leader begins term 1$", text.AssertSucceeded());
        Assert.Matches($"{Position}set colour = blue$", text.Output);
        Assert.Matches($@"{Position}if colour = red then set colour = green.*  \(the condition was false\)$", text.Output);
        Assert.Matches($@"{Position}set held = yes with lease 7  \(refused: requested lease not found\)$", text.Output);
        Assert.Contains("Add --json", text.Error);
        Assert.Contains(new string('x', 3007), json.ToString());
        var set = json.EnumerateArray().First(entry => entry.GetProperty("text").GetString() == "set colour = blue");
        Assert.InRange(set.GetProperty("time").GetDateTime(), began, ended);
        Assert.Matches($"{Position}set colour = blue$", files.AssertSucceeded());
        Assert.Contains("does not say which entries are committed, or which commands were refused", files.Error);
        Assert.DoesNotContain("snapshot", files.Error);
    }

    [Fact]
    public async Task A_directory_whose_snapshot_has_replaced_the_whole_log_says_so()
    {
        await using var cluster = TestCluster.Start(nodes: 1);
        await cluster.SetAsync("colour", "blue");
        await cluster.StopAsync(0);

        var log = await CommandLineRun.RunAsync("log", cluster.DataFolder(0));

        Assert.Equal("", log.AssertSucceeded());
        Assert.Contains("The log has no entries, because a snapshot has replaced all", log.Error);
    }
}
