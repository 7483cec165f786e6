namespace AkkaRaft.Testing;

/// <summary>What a process holds at one moment.</summary>
/// <param name="Actors">All its actors.</param>
/// <param name="Timers">The timers of Akka's scheduler and of .NET that have not been canceled.</param>
/// <param name="HeapBytes">The size of its objects after a full collection.</param>
/// <param name="CpuBefore">Its CPU time before the measurement.</param>
/// <param name="CpuAfter">The same after it.</param>
public sealed record Footprint(int Actors, long Timers, long HeapBytes, TimeSpan CpuBefore, TimeSpan CpuAfter)
{
    public override string ToString() => $"{Actors} actors, {Timers} timers, {HeapBytes / 1024} KiB";
}
