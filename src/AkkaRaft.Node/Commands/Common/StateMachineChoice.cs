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

    /// <summary>A host that is starting drops messages, so the question is repeated.</summary>
    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromSeconds(1);

    /// <summary>Returns the path of the state machine's actor, such as <c>/user/raft-payments</c>.</summary>
    public static async Task<string> PathAsync(ActorSystem system, IReadOnlyList<string> contacts, string? name, TimeSpan timeout)
    {
        var list = await ListAsync(system, contacts, name, timeout);
        var names = string.Join(", ", list.Items.Select(item => item.Name));
        return (name, list.Items) switch
        {
            (null, []) => NamedSettings.PathOf(null),
            (null, [var only]) => only.Path,
            (null, _) => throw WrongUse($"The host runs several state machines: {names}. Choose one with {Option}."),
            (_, []) => throw WrongUse($"The host has no named state machines. Leave out {Option}."),
            _ => list.Items.FirstOrDefault(item => item.Name == name)?.Path
                ?? throw WrongUse($"The host has no state machine named '{name}'. It runs: {names}."),
        };
    }

    private static async Task<StateMachineList> ListAsync(
        ActorSystem system, IReadOnlyList<string> contacts, string? name, TimeSpan timeout)
    {
        // The default server may be waiting for its database, so ask the named one too.
        string[] paths = [NamedSettings.PathOf(null), NamedSettings.PathOf(name)];
        var targets = contacts.SelectMany(contact => paths.Select(path => ActorPath.Parse(contact).Address + path)).Distinct().ToList();
        using var deadline = new CancellationTokenSource(timeout);
        List<Task<StateMachineList>> asked = [];
        var waited = Stopwatch.StartNew();
        while (waited.Elapsed < timeout)
        {
            asked.AddRange(targets.Select(
                target => system.ActorSelection(target).Ask<StateMachineList>(new ListStateMachines(), timeout: null, deadline.Token)));
            await Task.WhenAny([.. asked, Task.Delay(AskAgainAfter)]);
            if (asked.Find(answer => answer.IsCompletedSuccessfully) is { } answered)
            {
                return await answered;
            }

            asked.RemoveAll(answer => answer.IsCompleted);
        }

        const string forRegion = $"For a region, pass {RegionChoice.RegionOption} and {RegionChoice.GroupOption}.";
        throw new NodeException($"No node is reachable; tried {string.Join(", ", contacts)}. {forRegion}", ExitCodes.Failure)
        {
            Unresponsive = contacts,
        };
    }

    private static NodeException WrongUse(string message) => new(message, ExitCodes.WrongUse);
}
