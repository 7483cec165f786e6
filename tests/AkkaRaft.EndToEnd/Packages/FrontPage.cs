using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Machines;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Packages;

/// <summary>Follows the README in new projects, once the packages are built. Only the ports differ, because they may be taken.</summary>
internal sealed class FrontPage(NewUser user)
{
    private const string Page = "README.md";

    /// <summary>Where the page says to save its C# listings, in their order.</summary>
    private static readonly string[] Listings = ["Node/Counter.cs", "Node/Program.cs", "Client/Program.cs", "Specs/CounterSpec.cs"];

    private readonly string _folder = Path.Combine(user.Home, "HelloRaft");
    private readonly int _ports = Ports.Row(3) / 10;

    public async Task FollowAsync()
    {
        var commands = NewUser.CommandsIn(Page);

        // The user has run the tutorial's commands.
        Assert.StartsWith(commands[1], Tutorial.CommandsIn(1)[0]);
        await user.RunAsync(user.Clone, commands[2]);
        await SaveListingsAsync();

        Assert.Contains(" 0 Warning(s)", await user.RunAsync(_folder, Printed("dotnet build Node")));
        await ProposeToThreeNodesAsync();

        var specs = await user.RunAsync(_folder, Printed("dotnet test Specs"));

        // One of the two is the empty test of xunit's template.
        Assert.Matches("Passed!.* Passed: +2,", specs);
        Assert.DoesNotMatch("warning (CS|RAFT|xUnit)", specs);
    }

    private static string Printed(string code)
    {
        Assert.Contains($"`{code}`", ReadmeProgram.Read(Page));
        return code;
    }

    private async Task SaveListingsAsync()
    {
        var blocks = Site.BlocksIn(Page, "csharp");
        Assert.Equal(Listings.Length, blocks.Length);
        foreach (var (file, code) in Listings.Zip(blocks))
        {
            await SaveAsync(Printed(file), code);
        }

        var settings = Site.BlocksIn(Page, "hocon").Single();
        foreach (var node in "123")
        {
            var own = settings.Replace("server-id = node1", $"server-id = node{node}").Replace("port = 5001", $"port = 500{node}");
            await SaveAsync(Printed($"node{node}.conf"), own);
        }
    }

    private Task SaveAsync(string file, string text) =>
        File.WriteAllTextAsync(Path.Combine(_folder, file), text.Replace("500", $"{_ports}"));

    private async Task ProposeToThreeNodesAsync()
    {
        var run = Printed("dotnet run --no-build --project Node node1.conf");
        var nodes = "123".Select(node => user.Start(_folder, run.Replace("node1", $"node{node}"))).ToList();
        try
        {
            var status = $"akkaraft status --contact app@127.0.0.1:{_ports}1 || true";
            await nodes[0].UntilAsync("a leader", async () => (await user.RunAsync(_folder, status)).Contains("leads in term"));

            Assert.Matches("Committed .*Result = 5", await user.RunAsync(_folder, Printed("dotnet run --project Client")));
        }
        finally
        {
            nodes.ForEach(node => node.Dispose());
        }
    }
}
