using System.Text.RegularExpressions;
using AkkaRaft.EndToEnd.Packages;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Machines;

/// <summary>Follows the tutorial's last page, from the packages. Only <c>scp</c> is replaced, by a local copy.</summary>
[Trait("Lane", "nightly-machines")]
[Collection(nameof(Site))]
public sealed class ThreeMachinesTests
{
    private const string Page = "docs/guide/tutorial/3-three-machines.md";

    [Fact]
    public async Task The_steps_give_a_cluster_that_one_forwarded_port_is_enough_for()
    {
        if (Site.BlocksIn(Page, "sh")
            is not [var sign, var configure, var copy, var run, var form, var add, var status, var list, var permissions])
        {
            throw new InvalidOperationException($"{Page} has other steps than this test.");
        }

        using var user = new NewUser();
        await using var site = new Site();
        await site.CreateAsync("a", "b", "c");
        await user.CloneAsync();
        await user.RunAsync(user.Clone, Tutorial.CommandsIn(1)[0]);
        var homes = Path.GetDirectoryName(site.Workstation.Folder);
        var scp = $$"""scp() { cp "$1" "$2" "$3" "$4" "$5" "{{homes}}/${6%.example.com:}"; }""";
        await user.RunAsync(user.Clone, Tutorial.CommandsIn(1)[1]);
        var shop = Path.Combine(user.Home, "Shop");
        await Tutorial.WriteCodeAsync(shop);
        await user.RunAsync(shop, string.Join('\n', scp, sign, configure, copy));

        await AssertMistakesAreNamedAsync(site, run.TrimEnd());
        var hosts = site.Nodes.ToDictionary(node => node.Key, node => site.Start(node.Value, run.TrimEnd()[..^1] + node.Key));
        var shell = $"cd {shop}\nPATH={user.Tools}:$PATH\n";
        await hosts["a"].PrintsAsync("is waiting for an operator to form the cluster. If");
        Assert.Equal("Healthy", await GetAsync("a", "livez"));
        Assert.Contains("was formed", await site.Workstation.RunAsync(shell + form));
        foreach (var (name, host) in hosts)
        {
            await host.UntilAsync("readiness", async () => await GetAsync(name, "readyz") == "Healthy");
        }

        Assert.Equal("5", await site.Nodes["b"].RunAsync(add));
        Assert.Contains("Akka.Remote at [::]:5001", hosts["a"].Output);
        shell += form.Split('\n')[0] + "\n";
        var table = await site.Workstation.RunAsync(shell + status);
        var followers = Regex.Matches(table, @"(\w)\.example\.com:5001 +\S follower").Select(row => row.Groups[1].Value).ToList();
        Assert.True(followers.Count == 2, table);
        await Tutorial.CheckAsync(permissions, script => site.Workstation.RunAsync(shell + script));

        await site.LeaveOnlyTunnelAsync(site.Nodes[followers[0]], 5001);
        var members = await site.Workstation.RunAsync(shell + list);
        Assert.All(hosts.Keys, name => Assert.Contains($"{name}.example.com:5001", members));

        site.Nodes[hosts.Keys.Except(followers).Single()].IsCut = true;
        await Eventually.IsTrueAsync("the next leader", async () => await GetAsync(followers[1], "counter") == "5");

        async Task<string> GetAsync(string node, string path) =>
            (await site.Nodes[node].TryRunAsync($"curl --silent http://127.0.0.1:8080/{path}")).Output;
    }

    private static async Task AssertMistakesAreNamedAsync(Site site, string run)
    {
        var onLoopback = await site.Nodes["a"].TryRunAsync($"{run} --Raft:BindAddress=");
        Assert.Equal(1, onLoopback.ExitCode);
        Assert.Contains("listens only on the loopback address 127.0.1.1", onLoopback.Output);
        Assert.Contains("set BindAddress to 0.0.0.0:5001", onLoopback.Output);

        foreach (var transport in (string[])["", "--Tls:Ca= --Raft:AllowPlaintext=true"])
        {
            var nameless = await site.Nodes["a"].TryRunAsync($"{run} --Raft:BindAddress= --Raft:Members:a=x.example.com:5001 {transport}");
            Assert.True(nameless.ExitCode == 1, nameless.Output + nameless.Error);
            Assert.Contains("cannot listen on x.example.com:5001", nameless.Output);

            using var alone = site.Start(site.Nodes["a"], $"{run} --Raft:Members:c=x.example.com:5001 --DataDirectory=../try {transport}");
            await alone.PrintsAsync("Cannot connect to b.example.com:5001: the connection was refused");
            await alone.PrintsAsync("Cannot connect to x.example.com:5001: the name is unknown");
        }
    }
}
