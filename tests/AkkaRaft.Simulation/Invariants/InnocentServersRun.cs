using AkkaRaft.Core.Engine;

namespace AkkaRaft.Simulation;

/// <summary>
/// A server whose disk and code are right is never stopped or quarantined. Each verdict of a server is compared with what has really
/// happened. An assertion of the core, such as that for lost writes, fails a run by itself, and <see cref="NothingHalts"/> judges halts.
/// </summary>
internal sealed class InnocentServersRun : Invariant
{
    /// <summary>A server has found that others remember promises that its disk does not have.</summary>
    public void OnProvedOlder(SimulatedServer server, string proof) =>
        Require(server.IsOlder, server, $"{proof}, and its disk never went back");

    /// <summary>A server refuses to start from its journal or its snapshots.</summary>
    public void OnRefusedAsCorrupt(SimulatedServer server) =>
        Require(server.Disk.WasDamaged || server.Disk.IsDamaged, server, $"it calls its disk corrupt, and no bit has flipped");

    public override void AfterStep(SimulatedServer server, RaftInput input)
    {
        if (server.Core!.OlderHistory is not { } older)
        {
            return;
        }

        Require(Ledger.Initial.IsVoter(server.Id), server, $"it stops as a second cluster, which it has not founded");

        // A wrong clock can make a later history look older. That must not stop the one that is in use.
        Require(
            World.Histories.Named(older.History)!.Number < History.Number || History != World.Histories.Latest,
            server,
            $"it stops as a second cluster, and the history of {older.Member} has begun later than its own");
    }
}
