using System.Runtime.Serialization;
using System.Security.Cryptography;
using AkkaRaft.Diagnostics;
using AkkaRaft.FileSystem;
using Google.Protobuf;

namespace AkkaRaft.Data;

/// <summary>
/// The result of reading a whole snapshot or backup file. <c>Error</c> is null if the file is intact. <c>Digest</c> is null unless a state
/// machine has read the state and has a digest.
/// </summary>
internal sealed record InspectedSnapshot(
    string Path, long SizeBytes, string Checksum, SnapshotHeader? Header, string? Digest, string? Error)
{
    public string Name => System.IO.Path.GetFileName(Path);

    /// <summary>For a person who compares a backup with what was saved. The journal has the <see cref="FileChecksum"/> instead.</summary>
    public required string Sha256 { get; init; }

    /// <summary>Whether this program cannot decode the file, although it found no damage. All servers may have such a file.</summary>
    public bool IsOnlyUnreadable { get; private init; }

    /// <param name="path">The file.</param>
    /// <param name="machineFor">Returns an empty state machine that reads the state, or null to verify only the checksums.</param>
    /// <param name="progress">Null if nobody watches.</param>
    public static InspectedSnapshot Read(string path, Func<SnapshotHeader, ISnapshotStateMachine?> machineFor, IWorkProgress? progress)
    {
        SnapshotHeader? header = null;
        var sizeBytes = 0L;
        var checksum = "";
        var sha256 = "";
        try
        {
            using (var file = KnownFile.OpenToRead(path))
            {
                sizeBytes = file.Length;
                sha256 = Convert.ToHexStringLower(SHA256.HashData(progress?.Watch(file, "checking the file") ?? file));
                file.Position = 0;
                checksum = FileChecksum.Of(file);
            }

            using var source = KnownFile.OpenToRead(path);
            var reader = new SnapshotFileReader(progress?.Watch(source, "reading the state") ?? source);
            header = reader.Header;
            sizeBytes += header.LinkedBytes;
            RequireLinkedFiles(path, header);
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

            return new InspectedSnapshot(path, sizeBytes, checksum, header, (machine as IStateDigest)?.Digest, null) { Sha256 = sha256 };
        }
        catch (Exception error)
        {
            // The user's Restore can throw anything.
            return new InspectedSnapshot(path, sizeBytes, checksum, header, null, FailureText.MessageOf(error))
            {
                Sha256 = sha256,
                IsOnlyUnreadable = !IsDamagedOrMissing(path),
            };
        }
    }

    private static void RequireLinkedFiles(string path, SnapshotHeader header)
    {
        foreach (var file in FormatTwoSnapshots.WithCurrentChecksums(header, path).LinkedFiles)
        {
            file.In(SnapshotFolder.RowsOf(path)).Require();
        }
    }

    /// <summary>Reads the file again without a state machine, whose exceptions look the same as those about damage.</summary>
    private static bool IsDamagedOrMissing(string path)
    {
        try
        {
            using var source = KnownFile.OpenToRead(path);
            var reader = new SnapshotFileReader(source);
            RequireLinkedFiles(path, reader.Header);
            reader.ReadState(_ => { });
            return false;
        }
        catch (Exception error)
        {
            // The reader decodes a block only after it has verified the checksum.
            return error is InvalidDataException { InnerException: not SerializationException }
                or (IOException and not InvalidProtocolBufferException);
        }
    }
}
