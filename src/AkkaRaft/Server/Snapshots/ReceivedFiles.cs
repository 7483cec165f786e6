using AkkaRaft.Core.Log;
using AkkaRaft.Data;
using AkkaRaft.FileSystem;
using AkkaRaft.Tables;

namespace AkkaRaft.Server;

/// <summary>Splits the bytes of a snapshot into its files, and verifies each.</summary>
internal sealed class ReceivedFiles(SnapshotFolder folder, SnapshotMetadata snapshot) : IDisposable
{
    private readonly DurableFile _own = folder.BeginReceived(snapshot);

    /// <summary>The listed files that are not complete yet. They are known once the snapshot's own file has arrived.</summary>
    private Queue<KnownFile> _missing = [];

    /// <summary>What has arrived of the first missing file.</summary>
    private DurableFile? _current;
    private WorkFolder? _rows;

    public SnapshotMetadata Snapshot => snapshot;

    public long StoredBytes { get; private set; }

    /// <summary>Stores the next bytes. With the last ones, the snapshot becomes durable under its name.</summary>
    /// <exception cref="InvalidDataException">A file does not have its checksum.</exception>
    public void Write(ReadOnlySpan<byte> data)
    {
        StoredBytes += data.Length;
        if (_own.SizeBytes < snapshot.OwnBytes)
        {
            if (!Fill(_own, folder.OwnFileOf(snapshot), ref data))
            {
                return;
            }

            ExpectListedFiles();
        }

        // A listed file may be empty, so this loop does not end with the data.
        while (_missing.TryPeek(out var file))
        {
            _current ??= new DurableFile($"{file.Path}.part");
            if (!Fill(_current, file, ref data))
            {
                return;
            }

            _current.Keep(file.Path);
            _current.Dispose();
            _current = null;
            _missing.Dequeue();
        }

        folder.Keep(snapshot, _own, _rows);
    }

    public void Dispose()
    {
        _current?.Dispose();
        _rows?.Dispose();
        _own.Dispose();
    }

    /// <summary>Moves the bytes that belong to a file into it. Returns whether the file is complete.</summary>
    private static bool Fill(DurableFile target, KnownFile expected, ref ReadOnlySpan<byte> data)
    {
        var length = (int)Math.Min(data.Length, expected.SizeBytes - target.SizeBytes);
        target.Write(data[..length]);
        data = data[length..];
        if (target.SizeBytes < expected.SizeBytes)
        {
            return false;
        }

        if (target.Checksum != expected.Checksum)
        {
            var name = Path.GetFileName(expected.Path);
            throw new InvalidDataException($"the checksum of {name} is {target.Checksum} instead of {expected.Checksum}");
        }

        return true;
    }

    private void ExpectListedFiles()
    {
        if (snapshot.LinkedBytes == 0)
        {
            return;
        }

        using var own = _own.OpenToRead();
        var header = new SnapshotFileReader(own).Header;
        if (header.LinkedBytes != snapshot.LinkedBytes)
        {
            throw new InvalidDataException($"it lists {header.LinkedBytes} bytes instead of {snapshot.LinkedBytes}");
        }

        _rows = folder.BeginRows();
        _missing = new Queue<KnownFile>(header.LinkedFiles.Select(file => file.In(_rows.Path)));
    }
}
