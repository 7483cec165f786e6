using System.Security.Cryptography;
using AkkaRaft.KeyValue;
using AkkaRaft.Node.Commands;
using AkkaRaft.Server.Snapshots;

namespace AkkaRaft.Node.Inspection;

/// <summary>
/// The result of reading a whole snapshot or backup file of any state machine. <c>Fault</c> is null if the file is intact. Only the
/// key-value store has a <c>Digest</c>, because this program cannot read other states.
/// </summary>
internal sealed record InspectedSnapshot(
    string Path, long SizeBytes, string Checksum, SnapshotHeader? Header, string? Digest, string? Fault)
{
    public string Name => System.IO.Path.GetFileName(Path);

    public bool IsOfStore => Digest is not null;

    public static InspectedSnapshot Read(string path, WorkProgress? progress = null)
    {
        progress ??= WorkProgress.None;
        SnapshotHeader? header = null;
        var sizeBytes = 0L;
        var checksum = "";
        try
        {
            using (var file = SnapshotFolder.OpenToRead(path))
            {
                sizeBytes = file.Length;
                checksum = Convert.ToHexStringLower(SHA256.HashData(progress.Watch(file, "checking the file")));
            }

            using var source = SnapshotFolder.OpenToRead(path);
            var reader = new SnapshotFileReader(progress.Watch(source, "reading the state"));
            header = reader.Header;
            var store = HoldsStore(path) ? new KeyValueStore() : null;

            // The reader verifies all blocks, also those that nobody reads.
            reader.ReadState(state => store?.Restore(state));
            return new InspectedSnapshot(path, sizeBytes, checksum, header, store?.Digest, null);
        }
        catch (Exception fault)
        {
            // Damaged bytes can cause any exception.
            return new InspectedSnapshot(path, sizeBytes, checksum, header, null, fault.Message);
        }
    }

    /// <summary>Goes by the name in the header. Without one, the store is known by its first byte: a format number, and not JSON.</summary>
    private static bool HoldsStore(string path)
    {
        using var file = SnapshotFolder.OpenToRead(path);
        var reader = new SnapshotFileReader(file);
        if (reader.Header.StateMachine.Length > 0)
        {
            return reader.Header.StateMachine == nameof(KeyValueStore);
        }

        var first = -1;
        reader.ReadState(state => first = state.ReadByte());
        return first is >= 0 and < ' ';
    }
}
