using AkkaRaft.Core;
using AkkaRaft.Core.Engine;

namespace AkkaRaft.Tests.Hosting;

/// <summary>A dependency that the state machine gets from the host's services.</summary>
internal sealed record Step(long Size);

/// <summary>Adds numbers, multiplied by a step from the host's services. It cannot apply a string command.</summary>
internal sealed class Tally(Step step) : ISnapshotStateMachine
{
    private long _sum;

    public object? Apply(LogIndex index, object command) => _sum += step.Size * (long)command;

    public object? Query(object query) => _sum;

    public IStateCapture Capture() => new Captured(_sum);

    public void Restore(Stream source)
    {
        var bytes = new byte[sizeof(long)];
        source.ReadExactly(bytes);
        _sum = BitConverter.ToInt64(bytes);
    }

    private sealed record Captured(long Sum) : IStateCapture
    {
        public void WriteTo(Stream target) => target.Write(BitConverter.GetBytes(Sum));

        public void Dispose()
        {
        }
    }
}
