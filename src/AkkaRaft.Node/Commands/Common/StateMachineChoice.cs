using System.Diagnostics;
using Akka.Actor;
using AkkaRaft.Messages;
using AkkaRaft.Node.Errors;
using AkkaRaft.Settings;

namespace AkkaRaft.Node.Commands.Common;

/// <summary>Finds out which state machine of a host a command is for. If there are several, the user must name one.</summary>
internal static class StateMachineChoice
{
    public const string Option = "--name";

    // A host that is starting drops messages, so the question is repeated.
    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromSeconds(1);

    /// <summary>Returns the path of the state machine's actor, such as <c>/user/raft-payments</c>.</summary>
    public static string PathOf(StateMachineList list, string? name)
    {
        var names = string.Join(", ", list.Items.Select(item => item.Name));
        var regions = string.Join(", ", list.Regions);
        return (name, list.Items) switch
        {
            (null, []) when list.Regions.Count > 0 =>
                throw WrongUse($"The host runs only regions: {regions}. Choose one with {RegionChoice.RegionOption}."),
            (not null, _) when list.Regions.Contains(name) && list.Items.All(item => item.Name != name) =>
                throw WrongUse($"'{name}' is a region. Use {RegionChoice.RegionOption} instead of {Option}."),
            (not null, []) when list.Regions.Count > 0 =>
                throw WrongUse($"The host has no state machine named '{name}'. It runs only regions: {regions}."),
            (null, []) => NamedSettings.PathOf(null),
            (null, [var only]) => only.Path,
            (null, _) => throw WrongUse($"The host runs several state machines: {names}. Choose one with {Option}."),
            (_, []) => throw WrongUse($"The host has no named state machines. Leave out {Option}."),
            _ => list.Items.FirstOrDefault(item => item.Name == name)?.Path
                ?? throw WrongUse($"The host has no state machine named '{name}'. It runs: {names}."),
        };
    }

    public static IEnumerable<Task<StateMachineList>> Ask(
        ActorSystem system, Address host, IEnumerable<string> paths, CancellationToken cancellation) => paths.Select(
        path => system.ActorSelection(host + path).Ask<StateMachineList>(new ListStateMachines(), timeout: null, cancellation));

    public static async Task<StateMachineList> ListAsync(
        ActorSystem system, IReadOnlyList<string> contacts, string? name, TimeSpan timeout)
    {
        // The default server may be waiting for its database, so ask the named one too.
        string[] paths = [NamedSettings.PathOf(null), NamedSettings.PathOf(name)];
        var hosts = contacts.Select(contact => ActorPath.Parse(contact).Address).Distinct().ToList();
        using var deadline = new CancellationTokenSource(timeout);
        List<Task<StateMachineList>> asked = [];
        var waited = Stopwatch.StartNew();
        while (waited.Elapsed < timeout)
        {
            asked.AddRange(hosts.SelectMany(host => Ask(system, host, paths.Distinct(), deadline.Token)));
            await Task.WhenAny([.. asked, Task.Delay(AskAgainAfter)]);
            if (asked.Find(answer => answer.IsCompletedSuccessfully) is { } answered)
            {
                return await answered;
            }

            asked.RemoveAll(answer => answer.IsCompleted);

            // Regions are asked last, because they know nothing of a server that the host has started with Raft.Start.
            paths = [.. paths.Union(StateMachineList.AnyHostPaths)];
        }

        throw new NodeException($"No node is reachable; tried {string.Join(", ", contacts)}.", ExitCodes.Failure)
        {
            Unresponsive = contacts,
        };
    }

    private static NodeException WrongUse(string message) => new(message, ExitCodes.WrongUse);
}
