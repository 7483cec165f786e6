using AkkaRaft.Core.Engine;

namespace AkkaRaft.Simulation;

// The room on the disk.
internal sealed partial class SimulatedServer
{
    private bool _toldFull;

    /// <summary>The room on the disk has changed; the server notices within a second.</summary>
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
