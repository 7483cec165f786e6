using AkkaRaft.Core;
using AkkaRaft.Core.Engine;

namespace AkkaRaft.Tests.Hosting;

/// <summary>What a state machine wants from the host's services.</summary>
internal sealed record Step(long Size);

/// <summary>Adds numbers, times a step that the host's services give it. A text is a command that it cannot apply.</summary>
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
