using System.CommandLine.Parsing;
using System.Diagnostics;
using System.Globalization;
using Akka.Actor;
using AkkaRaft.Client;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Node.Errors;
using AkkaRaft.Server;
using AkkaRaft.Settings;
using AkkaRaft.Transport;

namespace AkkaRaft.Node.Commands.Common;

/// <summary>Finds a region, and the replicas of one of its groups. Those are ordinary servers, so any command can talk to them.</summary>
internal static class RegionChoice
{
    public const string RegionOption = "--region";
    public const string GroupOption = "--group";
    public const string EntityOption = "--entity";

    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromSeconds(1);

    public static bool IsGivenIn(CommandResult result) =>
        result.Children.OfType<OptionResult>().Any(given => given.Option.Name is RegionOption or GroupOption or EntityOption);

    /// <summary>Returns the name of the host's region, for an operator who has named only a group or an entity.</summary>
    public static async Task<string> OnlyRegionAsync(ClientCall call) => await AllRegionsAsync(call) switch
    {
        [var only] => only,
        [] => throw NoRegions(),
        var all => throw WrongUse($"The host runs several regions: {string.Join(", ", all)}. Choose one with {RegionOption}."),
    };

    /// <summary>Returns the names of the regions of the first contact that answers.</summary>
    public static async Task<IReadOnlyList<string>> AllRegionsAsync(ClientCall call) =>
        (await StateMachineChoice.ListAsync(call.Client.System, call.Contacts, name: null, call.Timeout)).Regions;

    /// <summary>Returns a region's status, even if it is not formed yet.</summary>
    public static async Task<RegionStatus> StatusAsync(ClientCall call, string region) =>
        (await AskUnformedAsync(call, region, new RegionRequest())).Status;

    /// <summary>Like <see cref="AskAsync"/>, but the region may not be formed yet.</summary>
    public static async Task<RegionAnswer> AskUnformedAsync(ClientCall call, string region, RegionRequest request)
    {
        var answer = (await FirstAnswerAsync(call, region, request)).Answer;
        if (answer.Refusal is not null)
        {
            ThrowIfRefused(answer, ExitCodes.Failure);
        }

        return answer;
    }

    /// <exception cref="NodeException">The command does not work on a region, or not with this choice.</exception>
    public static void Check(ClientCall call, RegionScope scope, string region, bool hasGroup)
    {
        var overview = OperatorCommands.At(call.Contacts.Select(contact => $"{ActorPath.Parse(contact).Address}")).OverviewOf(region);
        switch (scope)
        {
            case RegionScope.Store:
                throw WrongUse(
                    $"This command is for the key-value store, and a region has none. To look at an entity, use log {EntityOption}.");
            case RegionScope.Members:
                throw new NodeException($"Nothing was changed: {AccessControl.WhyNotInRegion(overview)}.", ExitCodes.Failure);
            case RegionScope.OneGroup when !hasGroup:
                throw WrongUse($"This command works on one group. Pass {GroupOption} or {EntityOption}. {overview} shows the region.");
            case RegionScope.WholeRegion or RegionScope.WholeHost when hasGroup:
                throw WrongUse($"This command works only on a whole region. Leave out {GroupOption} and {EntityOption}.");
        }
    }

    /// <summary>Returns the actor paths of a group's replicas. The contacts may be any nodes of the region.</summary>
    public static async Task<IReadOnlyList<string>> ReplicasAsync(ClientCall call, string region, string? group, string? entity)
    {
        var request = group is null ? new RegionRequest { Entity = entity! } : new RegionRequest { Group = NumberOf(group) };
        var answer = (await FirstAnswerAsync(call, region, request)).Answer;
        ThrowIfRefused(answer, ExitCodes.WrongUse);
        return answer.Replicas.Count > 0
            ? answer.Replicas
            : throw WrongUse($"The region '{region}' has no group '{group}'. Use 0 to {answer.GroupCount - 1}, or placement.");
    }

    /// <summary>Finds a node that runs the region.</summary>
    public static async Task<RegionReply> FindAsync(ClientCall call, string region)
    {
        var reply = await FirstAnswerAsync(call, region, new RegionRequest { Group = RegionGroup.Placement });
        ThrowIfRefused(reply.Answer, ExitCodes.Failure);
        return reply;
    }

    /// <exception cref="NodeException">The region does not answer, is not formed yet, or refuses the request.</exception>
    public static async Task<RegionAnswer> AskAsync(ClientCall call, string region, RegionRequest request)
    {
        var answer = (await FirstAnswerAsync(call, region, request)).Answer;
        ThrowIfRefused(answer, ExitCodes.Failure);
        return answer;
    }

    private static void ThrowIfRefused(RegionAnswer answer, int exitCodeOfRefusal)
    {
        if ((answer.Refusal ?? answer.Status.WaitReason) is { } why)
        {
            var exitCode = answer.Refusal is null ? ExitCodes.Failure : exitCodeOfRefusal;
            throw new NodeException($"{char.ToUpperInvariant(why[0])}{why[1..].TrimEnd('.')}.", exitCode);
        }
    }

    /// <summary>Parses a group's number, or the word <c>placement</c>.</summary>
    /// <remarks>Other text stands for a group that no region has, so that the answer says which groups there are.</remarks>
    private static int NumberOf(string group) => group switch
    {
        "placement" => RegionGroup.Placement,
        _ => int.TryParse(group, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : int.MaxValue,
    };

    /// <summary>
    /// Asks one contact after the other, and takes the first answer. The request is safe to repeat. A host drops it if it has no such
    /// region, so each contact is also asked what it runs.
    /// </summary>
    private static async Task<RegionReply> FirstAnswerAsync(ClientCall call, string region, RegionRequest request)
    {
        if (NamedSettings.WhyInvalid(region) is not null)
        {
            throw WrongUse($"'{region}' cannot name a region. Use lower-case letters, digits and '-'.");
        }

        var system = call.Client.System;
        var contacts = call.Contacts;
        using var over = new CancellationTokenSource();
        List<Task<RegionReply>> asked = [];
        Dictionary<Address, List<Task<StateMachineList>>> listed = [];
        for (var waited = Stopwatch.StartNew(); waited.Elapsed < call.Timeout && ListsWithoutRegion().Count < contacts.Count;)
        {
            var address = ActorPath.Parse(contacts[asked.Count % contacts.Count]).Address;
            asked.Add(AskOneAsync(system.ActorSelection($"{address}/user/{RegionRequest.ActorNameOf(region)}")));
            await Task.WhenAny([.. asked.Where(answer => !answer.IsFaulted), Task.Delay(AskAgainAfter)]);
            if (asked.Find(answer => answer.IsCompletedSuccessfully) is { } answered)
            {
                await over.CancelAsync();
                var reply = await answered;
                var dialed = reply.Actor.Anchor.Path.Address;
                call.Gateway = new Gateway(dialed, DialResults.Of(system).NodeAt(dialed));
                return reply;
            }

            listed.TryAdd(address, []);
            listed[address].AddRange(StateMachineChoice.Ask(system, address, StateMachineList.AnyHostPaths, over.Token));
        }

        await over.CancelAsync();
        throw ListsWithoutRegion() switch
        {
            [] => new NodeException(
                $"No region named '{region}' answers. A node also stays silent while it waits for its journal or for a repair, which its"
                + " readiness check shows.",
                ExitCodes.Failure)
            {
                Unresponsive = contacts,
            },
            var lists when lists.SelectMany(list => list.Regions).Distinct().ToList() is [_, ..] others =>
                WrongUse($"The host has no region named '{region}'. It runs: {string.Join(", ", others)}."),
            _ => NoRegions(),
        };

        async Task<RegionReply> AskOneAsync(ActorSelection target) =>
            new(target, await target.Ask<RegionAnswer>(request, call.Timeout, over.Token));

        List<StateMachineList> ListsWithoutRegion() =>
        [
            .. listed.Values.Select(lists => lists.Find(list => list.IsCompletedSuccessfully)?.Result).OfType<StateMachineList>()
                .Where(list => !list.Regions.Contains(region)),
        ];
    }

    private static NodeException NoRegions() => WrongUse(
        $"The host has no regions. Leave out {RegionOption}, {GroupOption} and {EntityOption}. If it runs several state machines, choose"
        + $" one with {StateMachineChoice.Option}.");

    private static NodeException WrongUse(string message) => new(message, ExitCodes.WrongUse);
}

/// <summary>A region's answer, and its actor on the node that gave it.</summary>
internal sealed record RegionReply(ActorSelection Actor, RegionAnswer Answer);
