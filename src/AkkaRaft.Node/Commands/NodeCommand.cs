using System.CommandLine;

namespace AkkaRaft.Node.Commands;

internal static class NodeCommand
{
    /// <summary>Lets <c>akkaraft cluster</c> take its nodes down with it, even if it is killed.</summary>
    public const string StopWithParent = "--stop-with-parent";

    public static Command Create()
    {
        var stopWithParent = new Option<bool>(StopWithParent) { Description = "Stop when standard input ends." };
        var command = new Command("node", "Runs one node until Ctrl-C or SIGTERM.") { stopWithParent };
        var node = new NodeOptions().AddTo(command);
        command.SetAction(parsed => NodeHost.RunAsync(node.Read(parsed), parsed.GetValue(stopWithParent)));
        return command;
    }
}
