using System.CommandLine;
using AkkaRaft.Node.Commands.Common;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Hosting;
using AkkaRaft.Node.Terminal;

namespace AkkaRaft.Node.Commands;

/// <summary>The command <c>node</c>, which runs one server.</summary>
internal static class NodeCommand
{
    public static Command Create()
    {
        var stopWithParent = Parameters.Flag(NodeRunner.StopWithParent, "Stop when standard input ends.");
        var command = new Command("node", "Runs one node until Ctrl-C or SIGTERM.") { stopWithParent };
        var node = new NodeOptions().AddTo(command);
        command.SetAction(parsed => RunAsync(node.Read(parsed), parsed.GetValue(stopWithParent)));
        return command;
    }

    private static async Task<int> RunAsync(NodeConfiguration file, bool stopWithParent)
    {
        using var errors = QueuedOutput.ForErrors();
        using var output = QueuedOutput.ForOutput();
        return await NodeRunner.RunAsync(file, stopWithParent);
    }
}
