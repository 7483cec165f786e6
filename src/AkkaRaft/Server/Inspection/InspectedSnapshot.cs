using System.Security.Cryptography;
using AkkaRaft.Server.Snapshots;

namespace AkkaRaft.Server.Inspection;

/// <summary>
/// The result of reading a whole snapshot or backup file. <c>Fault</c> is null if the file is intact. <c>Digest</c> is null unless a state
/// machine has read the state and has a digest.
/// </summary>
internal sealed record InspectedSnapshot(
    string Path, long SizeBytes, string Checksum, SnapshotHeader? Header, string? Digest, string? Fault)
{
    public string Name => System.IO.Path.GetFileName(Path);

    /// <param name="path">The file.</param>
    /// <param name="machineFor">Returns an empty state machine that reads the state, or null to verify only the checksums.</param>
    /// <param name="progress">Null if nobody watches.</param>
    public static InspectedSnapshot Read(string path, Func<SnapshotHeader, ISnapshotStateMachine?> machineFor, IWorkProgress? progress)
    {
        SnapshotHeader? header = null;
        var sizeBytes = 0L;
        var checksum = "";
        try
        {
            using (var file = SnapshotFolder.OpenToRead(path))
            {
                sizeBytes = file.Length;
                checksum = Convert.ToHexStringLower(SHA256.HashData(progress?.Watch(file, "checking the file") ?? file));
            }

            using var source = SnapshotFolder.OpenToRead(path);
            var reader = new SnapshotFileReader(progress?.Watch(source, "reading the state") ?? source);
            header = reader.Header;
            var machine = machineFor(header);

            // The reader verifies all blocks, also those that nobody reads.
            if (machine is null)
            {
                reader.ReadState(_ => { });
            }
            else
            {
                reader.Restore(machine);
            }

            return new InspectedSnapshot(path, sizeBytes, checksum, header, (machine as IStateDigest)?.Digest, null);
        }
        catch (Exception fault)
        {
            // Damaged bytes can cause any exception.
            return new InspectedSnapshot(path, sizeBytes, checksum, header, null, fault.Message);
        }
    }
}
