using System.Buffers;
using System.Text;
using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;

namespace AkkaRaft.Benchmarks.Callers;

/// <summary>A dictionary as DotNext's state machine. A command is the key's length in one byte, the key, and the value.</summary>
internal sealed class DotNextStore(string directory) : SimpleStateMachine(new DirectoryInfo(directory))
{
    // The default of akka-raft.snapshot-entries.
    private const int SnapshotEntries = 100_000;
    private readonly Dictionary<string, byte[]> _commands = [];

    public static byte[] Encode(string key, byte[] value)
    {
        var command = new byte[1 + Encoding.UTF8.GetByteCount(key) + value.Length];
        command[0] = checked((byte)Encoding.UTF8.GetBytes(key, command.AsSpan(1)));
        value.CopyTo(command, 1 + command[0]);
        return command;
    }

    protected override ValueTask<bool> ApplyAsync(LogEntry entry, CancellationToken token)
    {
        if (!entry.IsConfiguration && entry.TryGetPayload(out var payload) && !payload.IsEmpty)
        {
            Set(payload.ToArray());
        }

        return ValueTask.FromResult(entry.Index % SnapshotEntries == 0);
    }

    protected override async ValueTask PersistAsync(IAsyncBinaryWriter writer, CancellationToken token)
    {
        // DotNext applies nothing during a snapshot, so keep it short with a single write.
        using var buffer = new MemoryStream(_commands.Values.Sum(command => sizeof(int) + command.Length));
        using var output = new BinaryWriter(buffer);
        foreach (var command in _commands.Values)
        {
            output.Write(command.Length);
            output.Write(command);
        }

        await writer.WriteAsync(buffer.GetBuffer().AsMemory(0, (int)buffer.Length), null, token);
    }

    protected override async ValueTask RestoreAsync(FileInfo snapshotFile, CancellationToken token)
    {
        using var input = new BinaryReader(new MemoryStream(await File.ReadAllBytesAsync(snapshotFile.FullName, token)));
        _commands.Clear();
        while (input.BaseStream.Position < input.BaseStream.Length)
        {
            Set(input.ReadBytes(input.ReadInt32()));
        }
    }

    private void Set(byte[] command) => _commands[Encoding.UTF8.GetString(command, 1, command[0])] = command;
}
