using AkkaRaft.Data;
using AkkaRaft.KeyValue;
using AkkaRaft.Node.Terminal;

namespace AkkaRaft.Node.Data;

/// <summary>Reads a snapshot or backup of any state machine. This program can interpret only the state of the store.</summary>
internal static class SnapshotInspection
{
    public static InspectedSnapshot Of(string path, WorkProgress? progress = null) =>
        InspectedSnapshot.Read(path, header => header.WhyNotFor(nameof(KeyValueStore)) is null ? new KeyValueStore() : null, progress);

    public static bool IsOfStore(this InspectedSnapshot snapshot) => snapshot.Digest is not null;
}
