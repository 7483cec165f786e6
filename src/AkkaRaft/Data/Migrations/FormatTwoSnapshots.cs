using System.Security.Cryptography;
using AkkaRaft.Core.Log;
using AkkaRaft.FileSystem;
using AkkaRaft.Tables;

namespace AkkaRaft.Data;

/// <summary>
/// The snapshots of a journal of format 2. The SHA-256 of a file is in its record and in its name, and a linked snapshot lists its files
/// with theirs.
/// </summary>
internal sealed class FormatTwoSnapshots
{
    private const int Sha256Digits = 2 * SHA256.HashSizeInBytes;
    private const int RecordedDigits = 2 * FileChecksum.SizeBytes;

    private readonly string _directory;
    private readonly Dictionary<SnapshotMetadata, SnapshotHeader> _intact = [];
    private readonly Dictionary<SnapshotMetadata, SnapshotMetadata> _copies = [];

    /// <summary>Verifies the snapshots that a server would keep. One may be damaged if the server can start from the other.</summary>
    /// <exception cref="DataDamagedException">The server could start from none.</exception>
    public FormatTwoSnapshots(string directory, PersistentState state)
    {
        _directory = directory;
        if (state.Snapshot is not { } latest)
        {
            return;
        }

        if (directory.Length == 0)
        {
            throw new RaftConfigurationException(
                "akka-raft.snapshot-directory", "\"\"", $"the journal refers to a {latest}; specify the folder that contains it");
        }

        var errors = state.Snapshots.Select(Verify).OfType<string>().ToList();
        if (!_intact.ContainsKey(latest) && !(state.FallBack() && _intact.ContainsKey(state.Snapshot)))
        {
            throw new DataDamagedException($"{string.Join("; ", errors)}. The journal does not hold the entries that the snapshot covers.");
        }
    }

    /// <summary>Gives a file of format 2 the checksum by which <see cref="FormatTwo.Read"/> refers to it.</summary>
    public static InspectedSnapshot AsRecorded(InspectedSnapshot file) =>
        file.Error is null && SnapshotFolder.IsNamedAfter(file.Path, file.Sha256)
            ? file with { Checksum = file.Sha256[..RecordedDigits] }
            : file;

    /// <summary>Verifies the files that a header lists with their SHA-256, and returns it with their <see cref="FileChecksum"/>.</summary>
    /// <exception cref="InvalidDataException">A file is damaged or missing.</exception>
    public static SnapshotHeader WithCurrentChecksums(SnapshotHeader header, string path)
    {
        return header with { LinkedFiles = [.. header.LinkedFiles.Select(Current)] };

        LinkedFile Current(LinkedFile file) => file.Checksum.Length == Sha256Digits
            ? file with { Checksum = VerifiedChecksumOf(file.In(SnapshotFolder.RowsOf(path))) }
            : file;
    }

    /// <summary>Copies the intact snapshots. Equal files give equal copies, so this can be repeated.</summary>
    public void Copy()
    {
        if (_intact.Count == 0)
        {
            return;
        }

        using var folder = SnapshotFolder.Open(_directory);
        foreach (var (former, header) in _intact)
        {
            _copies[former] = Copy(folder, folder.PathOf(former), header);
        }
    }

    /// <summary>Returns the copy of a snapshot. One that was deleted or damaged has none, and stays deleted or damaged.</summary>
    public SnapshotMetadata Replace(SnapshotMetadata former) => _copies.GetValueOrDefault(former, former);

    /// <summary>Checks a file against its SHA-256, or the beginning of that, and computes today's checksum in the same pass.</summary>
    private static string VerifiedChecksumOf(KnownFile former)
    {
        former.Require(checksOnlySize: true);
        using var sha256 = SHA256.Create();
        using var hashed = new CryptoStream(KnownFile.OpenToRead(former.Path), sha256, CryptoStreamMode.Read);
        var checksum = FileChecksum.Of(hashed);
        var found = Convert.ToHexStringLower(sha256.Hash!)[..former.Checksum.Length];
        return found == former.Checksum
            ? checksum
            : throw new InvalidDataException($"{former.Path} is damaged: its SHA-256 is {found} instead of {former.Checksum}");
    }

    private static SnapshotMetadata Copy(SnapshotFolder folder, string path, SnapshotHeader header)
    {
        using var source = KnownFile.OpenToRead(path);
        var reader = new SnapshotFileReader(source);
        using var target = folder.BeginOwn(header.LastIncludedIndex);
        SnapshotFileWriter.Write(target, header, reader.Sessions, state => reader.ReadState(old => old.CopyTo(state)), reader.ReadRows());
        var copy = SnapshotFolder.MetadataOf(header, target);
        using var rows = header.LinkedFiles.Count > 0 ? folder.BeginRows() : null;
        foreach (var file in header.LinkedFiles)
        {
            // Nobody changes the files of a snapshot, so the rows need no further space.
            var stored = file.In(SnapshotFolder.RowsOf(path));
            var link = file.In(rows!.Path).Path;
            if (!HardLink.TryCreate(stored.Path, link))
            {
                stored.CopyTo(link);
            }
        }

        folder.Keep(copy, target, rows);
        return copy;
    }

    /// <summary>Returns what is wrong with a snapshot, or null. An intact one gets the header for its copy.</summary>
    private string? Verify(SnapshotMetadata snapshot)
    {
        var path = Path.Combine(_directory, SnapshotFolder.NameOf(snapshot));
        try
        {
            VerifiedChecksumOf(new KnownFile(path, snapshot.OwnBytes, snapshot.Checksum));
            using var file = KnownFile.OpenToRead(path);
            var header = WithCurrentChecksums(new SnapshotFileReader(file).Header, path);
            EarlyEventStore.Refuse(header, path);
            _intact[snapshot] = header with { Configuration = header.Configuration with { Format = FormatTwo.Number } };
            return null;
        }
        catch (InvalidDataException damage)
        {
            return damage.Message;
        }
    }
}
