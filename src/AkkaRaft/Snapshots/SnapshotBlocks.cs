using System.Buffers.Binary;

namespace AkkaRaft.Snapshots;

/// <summary>These values are stored on disk.</summary>
internal enum SnapshotBlock : byte
{
    Header = 1,
    Sessions = 2,
    State = 3,
    End = 4,
}

/// <summary>See <c>snapshot.proto</c> for the file format.</summary>
internal static class SnapshotLayout
{
    public const int FormatVersion = 1;

    public const int MaxBlockBytes = 64 * 1024;

    public const int BlockHeadBytes = 1 + sizeof(int);
    public const int ChecksumBytes = sizeof(uint);
    public const int FileHeadBytes = 8 + sizeof(int);

    public static ReadOnlySpan<byte> Magic => "AKRFSNAP"u8;
}

internal sealed class SnapshotBlockWriter(Stream file)
{
    private readonly byte[] _block = new byte[SnapshotLayout.BlockHeadBytes + SnapshotLayout.MaxBlockBytes + SnapshotLayout.ChecksumBytes];
    private long _blocks;

    public void WriteFileHead()
    {
        Span<byte> head = stackalloc byte[SnapshotLayout.FileHeadBytes];
        SnapshotLayout.Magic.CopyTo(head);
        BinaryPrimitives.WriteInt32LittleEndian(head[SnapshotLayout.Magic.Length..], SnapshotLayout.FormatVersion);
        file.Write(head);
    }

    public void Write(SnapshotBlock kind, ReadOnlySpan<byte> content)
    {
        const int head = SnapshotLayout.BlockHeadBytes;
        _block[0] = (byte)kind;
        BinaryPrimitives.WriteInt32LittleEndian(_block.AsSpan(1), content.Length);
        content.CopyTo(_block.AsSpan(head));
        var checksum = Crc32C.Of(_block.AsSpan(0, head + content.Length));
        BinaryPrimitives.WriteUInt32LittleEndian(_block.AsSpan(head + content.Length), checksum);
        file.Write(_block.AsSpan(0, head + content.Length + SnapshotLayout.ChecksumBytes));
        _blocks++;
    }

    public void WriteEnd()
    {
        Span<byte> count = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(count, _blocks);
        Write(SnapshotBlock.End, count);
    }

    /// <summary>Disposing the stream writes the section's last block.</summary>
    public Stream Section(SnapshotBlock kind) => new BufferedStream(new SectionStream(this, kind), SnapshotLayout.MaxBlockBytes);

    private sealed class SectionStream(SnapshotBlockWriter writer, SnapshotBlock kind) : ForwardStream
    {
        public override bool CanRead => false;

        public override bool CanWrite => true;

        public override int Read(Span<byte> buffer) => throw new NotSupportedException();

        public override void Write(ReadOnlySpan<byte> buffer)
        {
            while (buffer.Length > 0)
            {
                var length = Math.Min(buffer.Length, SnapshotLayout.MaxBlockBytes);
                writer.Write(kind, buffer[..length]);
                buffer = buffer[length..];
            }
        }
    }
}

internal sealed class SnapshotBlockReader(Stream file)
{
    private readonly byte[] _block = new byte[SnapshotLayout.BlockHeadBytes + SnapshotLayout.MaxBlockBytes + SnapshotLayout.ChecksumBytes];
    private int _length;
    private long _blocks;

    public SnapshotBlock Kind { get; private set; }

    public ReadOnlySpan<byte> Content => _block.AsSpan(SnapshotLayout.BlockHeadBytes, _length);

    public void ReadFileHead()
    {
        Span<byte> head = stackalloc byte[SnapshotLayout.FileHeadBytes];
        Fill(head);
        if (!head.StartsWith(SnapshotLayout.Magic))
        {
            throw new InvalidDataException("The file is not an AkkaRaft snapshot.");
        }

        var version = BinaryPrimitives.ReadInt32LittleEndian(head[SnapshotLayout.Magic.Length..]);
        if (version is < 1 or > SnapshotLayout.FormatVersion)
        {
            throw new InvalidDataException(
                $"The snapshot is in format {version}, but this version of AkkaRaft reads up to {SnapshotLayout.FormatVersion}: "
                + "it was written by a newer one.");
        }
    }

    public void Read()
    {
        const int head = SnapshotLayout.BlockHeadBytes;
        Fill(_block.AsSpan(0, head));
        _length = BinaryPrimitives.ReadInt32LittleEndian(_block.AsSpan(1));
        if (_length is < 0 or > SnapshotLayout.MaxBlockBytes)
        {
            throw new InvalidDataException($"Block {_blocks} of the snapshot is damaged: it claims {_length} bytes.");
        }

        Fill(_block.AsSpan(head, _length + SnapshotLayout.ChecksumBytes));
        var checksum = BinaryPrimitives.ReadUInt32LittleEndian(_block.AsSpan(head + _length));
        if (checksum != Crc32C.Of(_block.AsSpan(0, head + _length)))
        {
            throw new InvalidDataException($"Block {_blocks} of the snapshot is damaged: its checksum does not match.");
        }

        Kind = (SnapshotBlock)_block[0];
        _blocks++;
    }

    public Stream Section(SnapshotBlock kind) => new SectionStream(this, kind);

    public void ExpectEnd()
    {
        if (Kind != SnapshotBlock.End || _length != sizeof(long)
            || BinaryPrimitives.ReadInt64LittleEndian(Content) != _blocks - 1 || file.ReadByte() >= 0)
        {
            throw new InvalidDataException($"The snapshot does not end correctly after {_blocks} blocks.");
        }
    }

    private void Fill(Span<byte> target)
    {
        try
        {
            file.ReadExactly(target);
        }
        catch (EndOfStreamException cause)
        {
            throw new InvalidDataException($"The snapshot is truncated after block {_blocks}.", cause);
        }
    }

    private sealed class SectionStream(SnapshotBlockReader reader, SnapshotBlock kind) : ForwardStream
    {
        private int _read;

        public override bool CanRead => true;

        public override bool CanWrite => false;

        public override int Read(Span<byte> buffer)
        {
            while (reader.Kind == kind && buffer.Length > 0)
            {
                if (_read < reader._length)
                {
                    var length = Math.Min(buffer.Length, reader._length - _read);
                    reader.Content.Slice(_read, length).CopyTo(buffer);
                    _read += length;
                    return length;
                }

                reader.Read();
                _read = 0;
            }

            return 0;
        }

        public override void Write(ReadOnlySpan<byte> buffer) => throw new NotSupportedException();
    }
}
