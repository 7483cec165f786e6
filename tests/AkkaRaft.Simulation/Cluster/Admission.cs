using AkkaRaft.Core;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Simulation;

/// <summary>Decides which incarnation may act as a member.</summary>
internal static class Admission
{
    /// <summary>Whether a server of this incarnation is the one that was admitted.</summary>
    public static bool Admits(this ClusterConfiguration configuration, ServerId id, long incarnation) =>
        configuration.Incarnations.GetValueOrDefault(id) == incarnation;
}
