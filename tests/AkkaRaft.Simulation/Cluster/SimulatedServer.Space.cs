using AkkaRaft.Core.Engine;

namespace AkkaRaft.Simulation;

// Free disk space.
internal sealed partial class SimulatedServer
{
    private bool _toldFull;

    /// <summary>The free disk space has changed. The server notices within a second.</summary>
    public void DiskHasChanged() => _world.Schedule(
        _world.Now + _random.Between(0, Duration.Second), new SimulatedEvent(EventKind.DiskCheck, Index, Life));

    private void CheckDisk()
    {
        if (Core is not null && Disk.IsLow != _toldFull)
        {
            _toldFull = Disk.IsLow;
            Step(new DiskSpaceChanged(LocalTime, Disk.IsLow));
        }
    }
}
