using System.CommandLine;
using AkkaRaft.Core;
using AkkaRaft.KeyValue;
using AkkaRaft.Node.Commands.Common;
using AkkaRaft.Node.Errors;

namespace AkkaRaft.Node.Commands.Administration;

/// <summary>The commands <c>transfer</c>, <c>skip</c>, <c>resync</c>, <c>release</c> and <c>activate</c>.</summary>
internal static class AdministrationCommands
{
    public static Command CreateTransfer()
    {
        var node = Parameters.OptionalText("NODE", "The name of the next leader (default: the most suitable node).").NotEmpty();
        return ClientCall.Define("transfer", "Transfers leadership to another node without losing any writes.", [node], async call =>
        {
            var name = call.Region is not null && call.Get(node) is { } id ? await ReplicaOnAsync(call, id) : call.Get(node);
            await call.LoginAsync();
            await call.Client.TransferLeadershipAsync(name is null ? null : new ServerId(name));
            name ??= (await call.NewView().LeaderStatusAsync()).Server.Value;
            call.Print($"{name} leads.", new { transferred = true, to = name });
        }, RegionScope.OneGroup);
    }

    public static Command CreateSkip()
    {
        var entry = Parameters.PositiveNumber<long>("ENTRY", "The entry's index, from akkaraft status.");
        var all = Parameters.Flag("--all", "Also skip each later entry that is in the log now and fails with the same type of exception.");
        const string help = "Permanently skips an entry that the state machine cannot apply. If it is a digest, the changed state is kept.";
        return ClientCall.Define("skip", help, [entry, all], async call =>
        {
            var index = new LogIndex(call.Get(entry));
            var result = new { skipped = index.Value };
            if (call.Get(all))
            {
                await call.Store.SkipEntriesAsync(index);
                call.Print($"Entry {index} is skipped. The servers will also skip waiting entries that fail in the same way.", result);
            }
            else
            {
                await call.Store.SkipEntryAsync(index);
                call.Print($"Entry {index} is skipped.", result);
            }
        }, RegionScope.OneGroup);
    }

    public static Command CreateResync() =>
        ClientCall.Define("resync", "Lets the servers that have diverged drop their states, and take the leader's.", [], async call =>
        {
            await call.LoginAsync();
            await call.Client.ResyncAsync();
            call.Print("If a server has diverged, it now takes the leader's state. Any other keeps its own.", new { resync = true });
        }, RegionScope.EachGroup);

    public static Command CreateRelease() =>
        ClientCall.Define("release", "Lets the event handlers and timers of a restored copy act.", [], async call =>
        {
            await call.LoginAsync();
            await call.Client.ReleaseHoldAsync();
            call.Print("Event handlers and timers are released.", new { released = true });
        }, RegionScope.EachGroup);

    public static Command CreateActivate()
    {
        var version = Parameters.PositiveNumber<int>("VERSION", "The version; the software on every member must support it.");
        return ClientCall.Define("activate", "Activates a version of the state machine on all servers.", [version], async call =>
        {
            await call.LoginAsync();
            await call.Client.ActivateVersionAsync(call.Get(version));
            call.Print($"Version {call.Get(version)} of the state machine is active.", new { activated = call.Get(version) });
        }, RegionScope.EachGroup);
    }

    /// <summary>Returns the name of the group's replica on a node.</summary>
    /// <remarks>Operators know the ids of a region's nodes. The name of a replica is that id, a period and a number.</remarks>
    private static async Task<string> ReplicaOnAsync(ClientCall call, string node)
    {
        var names = (await call.NewView().LeaderStatusAsync()).Members.Select(member => member.Id.Value).ToList();
        return names.Find(name => name == node || NodeOf(name) == node) ?? throw new NodeException(
            $"The group has no replica on '{node}'. Its nodes are {string.Join(", ", names.Select(NodeOf))}.", ExitCodes.WrongUse);

        static string NodeOf(string replica) => replica.Split('.')[0];
    }
}
