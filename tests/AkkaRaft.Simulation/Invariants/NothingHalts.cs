using AkkaRaft.Core.Engine;

namespace AkkaRaft.Simulation;

/// <summary>
/// If all servers run the same deterministic code, or get new builds in order, a command that throws neither halts a state machine nor
/// stops a server, not even for a moment. The guide names one limit: a server may have to wait for a build that its leader already has.
/// Nobody helps such a cluster, so <c>Liveness</c> also requires that it decides about every failed command.
/// </summary>
internal sealed class NothingHalts : Invariant
{
    public void OnHalted(SimulatedServer server, StateMachineHalted halt)
    {
        World.Statistics.MayHaveSucceeded += halt.Reason == HaltReason.CannotLeaveOut ? 0 : 1;
        Require(MayHalt(server, halt.Reason == HaltReason.WasApplied), server, $"it halts at entry {halt.Failure.Index} ({halt.Reason})");
    }

    public void OnLocalFault(SimulatedServer server, FaultIsLocal fault)
    {
        World.Statistics.LocalFaults++;
        Require(MayHalt(server, wasApplied: true), server, $"it takes its failure at entry {fault.Failure.Index} for a fault of its own");
    }

    private bool MayHalt(SimulatedServer server, bool wasApplied) => World.Acting?.Code switch
    {
        CodeChanges.Never => false,
        CodeChanges.InOrder => wasApplied && server.Build != World.LatestBuild,
        _ => true,
    };
}
