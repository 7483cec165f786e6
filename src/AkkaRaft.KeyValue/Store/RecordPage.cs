namespace AkkaRaft.KeyValue.Store;

/// <summary>
/// The records of a leaf that has not changed since it was loaded. They share one array, because the garbage collector would otherwise
/// trace a million new objects several times while a large snapshot is read. A page never changes, so any thread may read it.
/// </summary>
internal sealed class RecordPage
{
    /// <summary>The size of the largest record that shares the page's array.</summary>
    /// <remarks>A larger record has its own array. So a page stays small, and a change to its leaf copies only a few kilobytes.</remarks>
    public const int MaxPackedBytes = 1024;

    private readonly byte[] _packed;

    /// <summary>Where each record starts in <see cref="_packed"/>, followed by the end of the last. A large record takes no room.</summary>
    private readonly int[] _offsets;

    /// <summary>The large records by position, or null if there are none.</summary>
    private readonly byte[]?[]? _large;

    private RecordPage(byte[] packed, int[] offsets, byte[]?[]? large)
    {
        _packed = packed;
        _offsets = offsets;
        _large = large;
    }

    public int Count => _offsets.Length - 1;

    public KeyRecord this[int at] => new(_large?[at] ?? _packed.AsMemory(_offsets[at].._offsets[at + 1]));

    /// <summary>Returns a record in an array of its own.</summary>
    public byte[] Unpack(int at) => _large?[at] ?? this[at].Bytes.ToArray();

    /// <summary>Collects the records of one page after another.</summary>
    public sealed class Writer(int capacity)
    {
        private readonly byte[] _packed = new byte[capacity * MaxPackedBytes];
        private readonly int[] _offsets = new int[capacity + 1];
        private byte[]?[]? _large;

        public int Count { get; private set; }

        /// <summary>Copies a record into the current page, and returns the copy. It is valid until the next page has a record.</summary>
        public KeyRecord Add(ReadOnlySpan<byte> record)
        {
            var at = Count++;
            var start = _offsets[at];
            if (record.Length > MaxPackedBytes)
            {
                _large ??= new byte[capacity][];
                _large[at] = record.ToArray();
                _offsets[at + 1] = start;
                return new KeyRecord(_large[at]);
            }

            record.CopyTo(_packed.AsSpan(start));
            _offsets[at + 1] = start + record.Length;
            return new KeyRecord(_packed.AsMemory(start, record.Length));
        }

        /// <summary>Returns the current page, and begins the next.</summary>
        public RecordPage Finish()
        {
            var packed = GC.AllocateUninitializedArray<byte>(_offsets[Count]);
            _packed.AsSpan(0, packed.Length).CopyTo(packed);
            var page = new RecordPage(packed, _offsets[..(Count + 1)], _large);
            _large = null;
            Count = 0;
            return page;
        }
    }
}
