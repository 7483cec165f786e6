using AkkaRaft.Core;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Simulation;

/// <summary>Who may speak under a member's name.</summary>
internal static class Admission
{
    /// <summary>Whether a server of this incarnation is the one that was admitted.</summary>
    public static bool Admits(this ClusterConfiguration configuration, ServerId id, long incarnation) =>
        configuration.Incarnations.GetValueOrDefault(id) == incarnation;
}
