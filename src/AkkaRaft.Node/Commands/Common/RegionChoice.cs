using System.Diagnostics;
using System.Globalization;
using Akka.Actor;
using AkkaRaft.Messages;
using AkkaRaft.Node.Errors;
using AkkaRaft.Settings;

namespace AkkaRaft.Node.Commands.Common;

/// <summary>Finds a region, and the replicas of one of its groups. Those are ordinary servers, so any command can talk to them.</summary>
internal static class RegionChoice
{
    public const string RegionOption = "--region";
    public const string GroupOption = "--group";

    private static readonly TimeSpan AskAgainAfter = TimeSpan.FromSeconds(1);

    /// <summary>Returns the actor paths of a group's replicas. The contacts may be any nodes of the region.</summary>
    public static async Task<IReadOnlyList<string>> ReplicasAsync(ClientCall call, string region, string group)
    {
        var answer = await AskAsync(call, region, new RegionRequest { Group = NumberOf(group) });
        if (answer.Replicas.Count == 0)
        {
            var last = answer.Status.EntityGroups.Count() - 1;
            throw new NodeException($"The region '{region}' has no group '{group}'. Use 0 to {last}, or placement.", ExitCodes.WrongUse);
        }

        return answer.Replicas;
    }

    /// <exception cref="NodeException">The region does not answer, is not formed yet, or refuses the request.</exception>
    public static async Task<RegionAnswer> AskAsync(ClientCall call, string region, RegionRequest request)
    {
        if (NamedSettings.WhyInvalid(region) is not null)
        {
            throw new NodeException($"'{region}' cannot name a region. Use lower-case letters, digits and '-'.", ExitCodes.WrongUse);
        }

        var answer = await FirstAnswerAsync(call, region, request);
        if ((answer.Refusal ?? answer.Status.WhyWaiting) is { } why)
        {
            throw new NodeException($"{char.ToUpperInvariant(why[0])}{why[1..].TrimEnd('.')}.", ExitCodes.Failure);
        }

        return answer;
    }

    private static int? NumberOf(string group) => group switch
    {
        "placement" => RegionGroup.Placement,
        _ => int.TryParse(group, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null,
    };

    /// <summary>Asks one contact after the other, and takes the first answer. The request is safe to repeat.</summary>
    private static async Task<RegionAnswer> FirstAnswerAsync(ClientCall call, string region, RegionRequest request)
    {
        var system = call.Client.System;
        var contacts = call.Contacts;
        using var over = new CancellationTokenSource();
        List<Task<RegionAnswer>> asked = [];
        for (var waited = Stopwatch.StartNew(); waited.Elapsed < call.Timeout;)
        {
            var address = ActorPath.Parse(contacts[asked.Count % contacts.Count]).Address;
            var target = system.ActorSelection($"{address}/user/{RegionRequest.ActorNameOf(region)}");
            asked.Add(target.Ask<RegionAnswer>(request, call.Timeout, over.Token));
            await Task.WhenAny([.. asked.Where(answer => !answer.IsFaulted), Task.Delay(AskAgainAfter)]);
            if (asked.Find(answer => answer.IsCompletedSuccessfully) is { } answered)
            {
                await over.CancelAsync();
                return await answered;
            }
        }

        throw new NodeException($"No region named '{region}' answers. Check that name.", ExitCodes.Failure) { Unresponsive = contacts };
    }
}
