using AkkaRaft.Core;

namespace AkkaRaft.TestKit;

/// <summary>The default state machine of a test. It returns each command, and its state is their count.</summary>
internal sealed class EchoStateMachine : ISnapshotStateMachine, IStateDigest
{
    private int _commands;

    public string Digest => $"{_commands} commands";

    public object? Apply(LogIndex index, object command)
    {
        _commands++;
        return command;
    }

    public object? Query(object query) => _commands;

    public IStateCapture Capture() => new Captured(_commands);

    public void Restore(Stream source) => _commands = new BinaryReader(source).ReadInt32();

    private sealed class Captured(int commands) : IStateCapture
    {
        public void WriteTo(Stream target) => new BinaryWriter(target).Write(commands);
    }
}
