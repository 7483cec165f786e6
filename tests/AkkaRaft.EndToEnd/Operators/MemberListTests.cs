using System.Text.Json;
using AkkaRaft.Core;
using AkkaRaft.EndToEnd.Safeguards;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Operators;

/// <summary>The leader knows which entries a member has. Only the member knows whether it has applied them.</summary>
[Trait("Lane", "nightly-operators")]
public sealed class MemberListTests
{
    private const int Backlog = 20;

    [Theory]
    [InlineData(ShopKind.Default)]
    [InlineData(ShopKind.Region)]
    public async Task A_member_that_has_all_entries_but_cannot_apply_them_is_listed_with_its_lag_and_its_health(ShopKind kind)
    {
        using var released = new ManualResetEventSlim();
        await using var shops = new Shops(kind);
        await shops.StartAsync(ThreeNodes.All);
        await shops.ProposeAsync(new Place(1));
        var follower = await Eventually.GetAsync("a follower", async () =>
            (await Task.WhenAll(ThreeNodes.All.Select(shops.StatusAsync))).FirstOrDefault(status => status.Role == RaftRole.Follower));
        var slow = ThreeNodes.All.Single(node => follower.Address.EndsWith($":{shops.Hosts.PortOf(node)}", StringComparison.Ordinal));
        string[] target = kind == ShopKind.Region ? ["--entity", Shops.Order] : ["--name", "orders"];
        shops.OnExplode = node => released.Wait(node == slow ? Timeout.Infinite : 0);
        try
        {
            await shops.ProposeAsync(new Explode());
            await Task.WhenAll(Enumerable.Range(1, Backlog).Select(_ => shops.ProposeAsync(new Remind())));
            await Eventually.IsTrueAsync("the follower to have all entries, and to be unhealthy", async () =>
                await shops.StatusAsync(slow) is { UnappliedEntries: > Backlog } status
                && status.Problems.Any(problem => problem.MakesUnhealthy));

            var text = await OutputAsync("member", "list");
            var member = await JsonOfAsync("members", "name", "member", "list");
            var node = await JsonOfAsync("nodes", "node", "status");

            Assert.Contains("unhealthy", RowOfFollower(text));
            Assert.Contains($"Error: the state machine of {follower.Server}", text);
            Assert.False(member.GetProperty("healthy").GetBoolean());
            Assert.True(member.GetProperty("lag").GetInt64() > Backlog, $"{member}");
            Assert.True(node.GetProperty("lag").GetInt64() > Backlog, $"{node}");
        }
        finally
        {
            released.Set();
        }

        await Eventually.IsTrueAsync(
            "the follower to be up to date",
            async () => await shops.AskAsync(["member", "list", .. target]) is { ExitCode: 0 } run
                && RowOfFollower(run.Output).Contains("up to date"));

        async Task<string> OutputAsync(params string[] command) => (await shops.AskAsync([.. command, .. target])).AssertUnhealthy();

        async Task<JsonElement> JsonOfAsync(string list, string key, params string[] command) =>
            JsonElement.Parse(await OutputAsync([.. command, "--json"])).GetProperty(list).EnumerateArray()
                .Single(item => item.GetProperty(key).GetString() == follower.Server.Value);

        string RowOfFollower(string table) => table.Split('\n').Single(line => line.Contains($" {follower.Server} ") && line.Contains('@'));
    }
}
