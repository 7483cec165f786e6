using AkkaRaft.Core.Membership;

namespace AkkaRaft.Diagnostics;

/// <summary>Describes <see cref="ProblemKind.MixedFormats"/>, for a single group and for a region.</summary>
internal static class FormatText
{
    /// <param name="older">The members whose build reads less than this one.</param>
    /// <param name="latestFormat">The latest format that all of them read.</param>
    /// <param name="needed">The format that a member must read to take part.</param>
    public static string OfOlder(IEnumerable<string> older, int latestFormat, int needed)
    {
        var names = string.Join(", ", older.Order(StringComparer.Ordinal));
        var fact = $"the version of AkkaRaft on {names} reads only up to format {latestFormat}";
        if (latestFormat < ClusterFormat.Base)
        {
            return $"{fact}, and cannot run together with this one. Stop all nodes of that version, upgrade them, and start them again";
        }

        return latestFormat < needed
            ? $"{fact}, but the cluster needs format {needed}. Upgrade {names}, which cannot take part until then"
            : $"{fact}. The cluster keeps that format, and a node can go back, until all nodes are upgraded";
    }
}
