using System.Security.Cryptography;
using AkkaRaft.KeyValue;
using AkkaRaft.Node.Commands;
using AkkaRaft.Server.Snapshots;

namespace AkkaRaft.Node.Inspection;

/// <summary>The result of reading a whole snapshot or backup file. <c>Fault</c> is null if the file is intact.</summary>
internal sealed record InspectedSnapshot(
    string Path, long SizeBytes, string Checksum, SnapshotHeader? Header, string? Digest, string? Fault)
{
    public string Name => System.IO.Path.GetFileName(Path);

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
            var store = new KeyValueStore();
            reader.ReadState(store.Restore);
            return new InspectedSnapshot(path, sizeBytes, checksum, header, store.Digest, null);
        }
        catch (Exception fault)
        {
            // Damaged bytes can cause any exception.
            return new InspectedSnapshot(path, sizeBytes, checksum, header, null, fault.Message);
        }
    }
}
