using AkkaRaft.Core.Log;
using AkkaRaft.Data;
using AkkaRaft.FileSystem;
using AkkaRaft.Tables;

namespace AkkaRaft.Server;

/// <summary>
/// Reads a snapshot for followers, as one sequence of bytes: its own file, and then the files that it lists. Each file is verified before
/// its first chunk. Verifying all at once would stall the transfer of a large state.
/// </summary>
internal sealed class SentFiles
{
    private readonly List<Part> _parts = [];

    /// <exception cref="InvalidDataException">The snapshot's own file is damaged or missing.</exception>
    public SentFiles(SnapshotFolder folder, SnapshotMetadata snapshot)
    {
        var own = new Part(folder.OwnFileOf(snapshot), start: 0, isShared: false);
        own.Verify();
        _parts.Add(own);
        foreach (var file in snapshot.LinkedBytes > 0 ? folder.HeaderOf(snapshot).LinkedFiles : [])
        {
            _parts.Add(new Part(file.In(SnapshotFolder.RowsOf(folder.PathOf(snapshot))), _parts[^1].End, file.IsShared));
        }
    }

    /// <exception cref="InvalidDataException">A file is damaged or missing. A new snapshot will not have that error.</exception>
    /// <exception cref="StorageEngineException">A shared file is damaged, so new snapshots may be damaged too.</exception>
    public byte[] Read(long offset, int length)
    {
        if (offset == 0)
        {
            _parts.ForEach(part => part.OnBegunAgain());
        }

        var data = new byte[length];
        foreach (var part in _parts.Where(part => part.Start < offset + length && offset < part.End))
        {
            var from = Math.Max(offset, part.Start);
            var to = Math.Min(offset + length, part.End);
            part.Read(from - part.Start, data.AsSpan((int)(from - offset), (int)(to - from)));
        }

        return data;
    }

    private sealed class Part(KnownFile file, long start, bool isShared)
    {
        private bool _isVerified;
        private bool _isSentToEnd;

        public long Start => start;

        public long End => start + file.SizeBytes;

        /// <summary>Has the file verified again if it was sent in full. The follower may have found damage that is more recent.</summary>
        public void OnBegunAgain()
        {
            if (_isSentToEnd)
            {
                _isVerified = false;
                _isSentToEnd = false;
            }
        }

        public void Verify()
        {
            if (!_isVerified && file.FindError() is { } error)
            {
                // A file that is gone may only belong to a snapshot that is no longer needed.
                throw isShared && File.Exists(file.Path) ? new StorageEngineException(error) : new InvalidDataException(error);
            }

            _isVerified = true;
        }

        public void Read(long offset, Span<byte> target)
        {
            Verify();
            using var source = KnownFile.OpenToRead(file.Path);
            source.Position = offset;
            source.ReadExactly(target);
            _isSentToEnd |= source.Position == file.SizeBytes;
        }
    }
}
