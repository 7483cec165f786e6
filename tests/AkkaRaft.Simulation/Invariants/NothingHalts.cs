using AkkaRaft.Core.Engine;

namespace AkkaRaft.Simulation;

/// <summary>
/// If all servers run the same deterministic code, a command that throws neither halts a state machine nor stops a server, not even for a
/// moment. Nobody helps such a cluster, so <c>Liveness</c> also requires that it decides about every failed command.
/// </summary>
internal sealed class NothingHalts : Invariant
{
    private bool HasSameCode => World.Acting is { Code: CodeChanges.Never };

    public void OnHalted(SimulatedServer server, StateMachineHalted halt)
    {
        World.Statistics.MayHaveSucceeded += halt.MayHaveSucceeded ? 1 : 0;
        Require(!HasSameCode, server, $"it halts at entry {halt.Failure.Index}");
    }

    public void OnLocalFault(SimulatedServer server, FaultIsLocal fault)
    {
        World.Statistics.LocalFaults++;
        Require(!HasSameCode, server, $"it takes its failure at entry {fault.Failure.Index} for a fault of its own");
    }
}
