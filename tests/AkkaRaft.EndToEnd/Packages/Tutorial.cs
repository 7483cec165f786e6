using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Machines;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Packages;

/// <summary>Follows the first five pages of the tutorial in a new project. <see cref="ThreeMachinesTests"/> follows the sixth.</summary>
internal sealed class Tutorial(NewUser user, string shop, Func<string, string> withFreePorts)
{
    public static string[] CommandsIn(int page) => NewUser.CommandsIn(PathOf(page));

    /// <summary>Makes the changes of pages 2 to 4.</summary>
    public static async Task WriteCodeAsync(string shop)
    {
        await SaveAsync(2, "Shop/Counter.cs");
        await SaveAsync(3, "Shop/Orders.cs");
        await SaveAsync(4, "Shop.Specs/OrderSpec.cs");
        var program = Path.Combine(shop, "Shop", "Program.cs");
        var route = Printed(3, """app.MapPut("/orders/{order}", Orders.SellAsync);""");
        await File.WriteAllTextAsync(program, (await File.ReadAllTextAsync(program)).Replace("app.Run();", $"{route}\napp.Run();"));

        Task SaveAsync(int page, string file) =>
            File.WriteAllTextAsync(Path.Combine(shop, Printed(page, file)), Site.BlocksIn(PathOf(page), "csharp").Single());
    }

    public async Task FollowAsync()
    {
        var start = CommandsIn(1)[2].TrimEnd()[..^1];
        await CheckClusterAsync(node => start + node, CommandsIn(1)[3]);

        await WriteCodeAsync(shop);
        Assert.DoesNotMatch("warning (CS|RAFT|xUnit)", await user.RunAsync(shop, CommandsIn(2)[0]));
        await CheckClusterAsync(node => start + node, CommandsIn(3)[0]);

        await AssertTheSpecFindsTheBugAsync();
        await CheckAsync(CommandsIn(4)[0]);

        await user.RunAsync(shop, CommandsIn(5)[0]);
        await CheckClusterAsync(node => CommandsIn(5)[1].Replace("node=a", $"node={node}"), CommandsIn(5)[2]);
    }

    private static string PathOf(int page) => Directory.GetFiles(Path.Combine(Checkout.Root, "docs/guide/tutorial"), $"{page}-*").Single();

    private static string Printed(int page, string code)
    {
        Assert.Contains($"`{code}`", ReadmeProgram.Read(PathOf(page)));
        return code;
    }

    private async Task AssertTheSpecFindsTheBugAsync()
    {
        var file = Path.Combine(shop, "Shop", "Counter.cs");
        var correct = await File.ReadAllLinesAsync(file);
        await File.WriteAllLinesAsync(file, correct.Where(line => !line.Contains(Printed(4, "Orders.Contains"))));

        Assert.Contains("Failed OrderSpec.An_order_that_is_repeated", await user.RunAsync(shop, "! dotnet test"));

        await File.WriteAllLinesAsync(file, correct);
    }

    private async Task CheckClusterAsync(Func<char, string> start, string commands)
    {
        var nodes = "abc".Select(node => user.Start(shop, start(node))).ToList();
        try
        {
            foreach (var (index, node) in nodes.Index())
            {
                var probe = withFreePorts($"curl --silent http://127.0.0.1:501{index + 1}/readyz || true");
                await node.UntilAsync("readiness", async () => await user.RunAsync(shop, probe) == "Healthy");
            }

            await CheckAsync(commands);
        }
        finally
        {
            nodes.ForEach(node => node.Dispose());
        }
    }

    /// <summary>Each command must print what its comment says. A line without a comment sets variables for the later ones.</summary>
    private async Task CheckAsync(string commands)
    {
        var variables = "";
        foreach (var line in withFreePorts(commands).Replace("curl ", "curl --silent ").TrimEnd().Split('\n'))
        {
            if (line.Split(" # ") is not [var command, var expected])
            {
                variables += $"{line}\n";
                continue;
            }

            var output = await user.RunAsync(shop, $"{variables}{command} || true");
            var matches = command.StartsWith("curl ") ? output.Trim('"') == expected : output.Contains(expected);
            Assert.True(matches, $"{line}\nhas printed:\n{output}");
        }
    }
}
