namespace AkkaRaft.Simulation;

/// <summary>Whatever a server has promised is on its disk at each start, unless the disk was rolled back.</summary>
internal sealed class OnlyOlderDisksAreRefused : Invariant
{
    /// <summary>A server has found that others remember promises that its disk does not have.</summary>
    public void OnProvedOlder(SimulatedServer server, string proof) => Require(server.IsOlder, server, $"{proof}, and its disk never went back");
}
