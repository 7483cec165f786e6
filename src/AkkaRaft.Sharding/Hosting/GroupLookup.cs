using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>Tells a client outside the region where a group's replicas are. It asks no other node, so it is cheap for all groups.</summary>
internal static class GroupLookup
{
    public static bool IsAsked(RegionRequest request) => request.Group is not null || request.Entity.Length > 0;

    public static async Task<RegionAnswer> AnswerAsync(RaftRegion region, RegionRequest request)
    {
        var view = await region.ViewAsync(CancellationToken.None).ConfigureAwait(false);
        var answer = new RegionAnswer(new RegionStatus(region.Name, $"{view.Self}", [], []) { WaitReason = view.WaitReason })
        {
            GroupCount = region.Groups,
        };
        int group;
        try
        {
            group = request.Group ?? region.GroupOf(request.Entity);
        }
        catch (Exception cause)
        {
            // The extractor is the user's code, and may need a message to find a shard.
            return answer with { Refusal = $"the entity's group is unknown: {FailureText.Of(cause)}" };
        }

        return view.Map is { } map && map.Numbers.Contains(group)
            ? answer with { Replicas = [.. map[group].All.Select(replica => view.Paths.Of(group, replica)).OfType<string>()] }
            : answer;
    }
}
