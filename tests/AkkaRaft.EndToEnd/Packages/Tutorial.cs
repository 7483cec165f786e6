using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.EndToEnd.Machines;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Packages;

/// <summary>Follows the first two pages of the tutorial in a new project. <see cref="ThreeMachinesTests"/> follows the third.</summary>
internal sealed class Tutorial(NewUser user, string shop, Func<string, string> withFreePorts)
{
    public static string[] CommandsIn(int page) => NewUser.CommandsIn(PathOf(page));

    /// <summary>Makes the changes of page 2.</summary>
    public static async Task WriteCodeAsync(string shop)
    {
        await SaveAsync(0, "Shop/Counter.cs");
        await SaveAsync(1, "Shop/Orders.cs");
        await SaveAsync(2, "Shop.Specs/OrderSpec.cs");
        var program = Path.Combine(shop, "Shop", "Program.cs");
        var route = Printed(2, """app.MapPut("/orders/{order}", Orders.SellAsync);""");
        await File.WriteAllTextAsync(program, (await File.ReadAllTextAsync(program)).Replace("app.Run();", $"{route}\napp.Run();"));

        Task SaveAsync(int block, string file) =>
            File.WriteAllTextAsync(Path.Combine(shop, Printed(2, file)), Site.BlocksIn(PathOf(2), "csharp")[block]);
    }

    /// <summary>Each command must print what its comment says. A line without a comment sets variables for the later ones.</summary>
    public static async Task CheckAsync(string commands, Func<string, Task<string>> run)
    {
        var variables = "";
        foreach (var line in commands.Replace("curl ", "curl --silent ").TrimEnd().Split('\n'))
        {
            if (line.Split(" # ") is not [var command, var expected])
            {
                variables += $"{line}\n";
                continue;
            }

            var output = await run($"{variables}{command} 2>&1 || true");
            var matches = command.StartsWith("curl ") ? output.Trim('"') == expected : output.Contains(expected);
            Assert.True(matches, $"{line}\nhas printed:\n{output}");
        }
    }

    public async Task FollowAsync()
    {
        var start = CommandsIn(1)[2].TrimEnd()[..^1];
        await CheckClusterAsync(node => start + node, CommandsIn(1)[3]);

        await WriteCodeAsync(shop);
        Assert.DoesNotMatch("warning (CS|RAFT|xUnit)", await user.RunAsync(shop, CommandsIn(2)[0]));
        await CheckClusterAsync(node => start + node, CommandsIn(2)[1]);

        await AssertTheSpecFindsTheBugAsync();
        await CheckAsync(CommandsIn(2)[2]);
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
        await File.WriteAllLinesAsync(file, correct.Where(line => !line.Contains(Printed(2, "Orders.Contains"))));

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

    private Task CheckAsync(string commands) => CheckAsync(withFreePorts(commands), script => user.RunAsync(shop, script));
}
