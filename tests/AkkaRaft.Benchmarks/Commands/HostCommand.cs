using System.CommandLine;
using AkkaRaft.Benchmarks.Callers;
using AkkaRaft.Benchmarks.Load;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary>The hidden command that runs a node of a <see cref="HostedCluster"/> and its callers.</summary>
internal static class HostCommand
{
    public static Command Create()
    {
        var library = new Option<Library>("--library") { Required = true };
        var path = new Option<string>("--path") { Description = "AkkaRaft's HOCON file, or DotNext's data directory.", Required = true };
        var ports = new Option<int[]>("--ports")
        {
            Description = "DotNext's ports, this node's first.",
            AllowMultipleArgumentsPerToken = true,
        };
        var memory = new Option<DotNextMemory>("--memory");
        var (keys, valueBytes) = (Measures.Keys(), Measures.ValueBytes());
        var command = new Command(HostedCluster.Command, "Runs a node; reads load orders from standard input.")
        {
            library, path, ports, memory, keys, valueBytes,
        };
        command.Hidden = true;
        command.SetAction(async (parsed, _) =>
        {
            // Keep the node's log out of the messages to the parent.
            Console.SetOut(TextWriter.Null);
            await using var node = parsed.GetValue(library) == Library.DotNext
                ? await DotNextNode.StartAsync(parsed.GetRequiredValue(path), parsed.GetRequiredValue(ports), parsed.GetValue(memory))
                : await AkkaRaftNode.StartAsync(parsed.GetRequiredValue(path));
            await LoadProcess.ServeAsync(node, new KeySpace(parsed.GetValue(keys), parsed.GetValue(valueBytes)), node.StateAsync);
        });
        return command;
    }
}
