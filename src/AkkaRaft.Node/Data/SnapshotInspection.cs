using AkkaRaft.Data;
using AkkaRaft.KeyValue;
using AkkaRaft.Node.Terminal;

namespace AkkaRaft.Node.Data;

/// <summary>Reads a snapshot or backup of any state machine. This program can interpret only the state of the store.</summary>
internal static class SnapshotInspection
{
    public static InspectedSnapshot Of(string path, WorkProgress? progress = null) =>
        InspectedSnapshot.Read(path, header => HoldsStore(path, header) ? new KeyValueStore() : null, progress);

    public static bool IsOfStore(this InspectedSnapshot snapshot) => snapshot.Digest is not null;

    /// <summary>Whether a snapshot is of the key-value store.</summary>
    /// <remarks>
    /// The name in the header decides. Without a name, the store is known by its first byte: a format number, and not JSON.
    /// </remarks>
    private static bool HoldsStore(string path, SnapshotHeader header)
    {
        if (header.StateMachine.Length > 0)
        {
            return header.StateMachine == nameof(KeyValueStore);
        }

        using var file = SnapshotFolder.OpenToRead(path);
        var first = -1;
        new SnapshotFileReader(file).ReadState(state => first = state.ReadByte());
        return first is >= 0 and < ' ';
    }
}
