using System.Text.Json;
using System.Text.RegularExpressions;
using AkkaRaft.Node.Commands;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Errors;
using AkkaRaft.Testing;

namespace AkkaRaft.Node.Tests.Hosting;

/// <summary>The files that run a node as a service, and the node configuration on their page of the guide.</summary>
public sealed partial class ServiceFilesTests
{
    [Fact]
    public void The_unit_and_the_image_start_the_program_with_a_valid_command_line()
    {
        var unit = Command().Match(Read("deploy/akkaraft.service")).Groups[1].Value;
        var image = JsonSerializer.Deserialize<string[]>(Arguments().Match(Read("deploy/Dockerfile")).Groups[1].Value)!;

        Assert.All([unit.Split(' '), image], arguments =>
        {
            Assert.Empty(CommandLine.Parse(arguments).Errors);
            Assert.Equal(["node", "--config", "/etc/akkaraft/node.conf"], arguments);
        });
    }

    [Fact]
    public void The_unit_keeps_restarting_a_node_unless_its_configuration_is_invalid()
    {
        var sections = Read("deploy/akkaraft.service").ReplaceLineEndings("\n").Split("[Service]");

        // systemd ignores this key in the section [Service].
        Assert.Contains("\nStartLimitIntervalSec=0\n", sections[0]);
        Assert.Contains($"\nRestartPreventExitStatus={ExitCodes.WrongUse}\n", sections[1]);
    }

    [Theory]
    [InlineData("deploy/Dockerfile", "--restart unless-stopped")]
    [InlineData("deploy/compose.yaml", "restart: unless-stopped")]
    [InlineData("deploy/own-host/compose.yaml", "restart: unless-stopped")]
    public void A_container_starts_again_after_a_reboot(string file, string policy) => Assert.Contains(policy, Read(file));

    [Fact]
    public void The_node_file_in_the_guide_is_complete()
    {
        using var folder = new TemporaryFolder();
        var file = folder.File("node.conf", NodeFile().Match(Read("docs/guide/program.md")).Groups[1].Value);

        var settings = NodeSettings.Load(NodeConfiguration.Load(file)).Server;

        Assert.Equal("shop", settings.ClusterId);
        Assert.Equal(["node1", "node2", "node3"], settings.Members.Select(member => member.Id.Value));
        Assert.All(settings.Members, member => Assert.EndsWith(".example.com:4051", member.Address));
    }

    private static string Read(string name) => File.ReadAllText(Path.Combine(Checkout.Root, name));

    [GeneratedRegex("^ExecStart=/opt/akkaraft/akkaraft (.*)$", RegexOptions.Multiline)]
    private static partial Regex Command();

    [GeneratedRegex(@"^CMD (\[.*\])$", RegexOptions.Multiline)]
    private static partial Regex Arguments();

    [GeneratedRegex("^ *```hocon\n( *include \"tls.conf\".*?)^ *```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex NodeFile();
}
