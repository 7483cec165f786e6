namespace AkkaRaft.KeyValue.Store;

/// <summary>
/// A B+ tree of records (<see cref="KeyRecord"/>) that can be captured (copied for reading) in constant time. Nodes change in place, and
/// are copied on their first change after a capture. A leaf from a snapshot is a <see cref="RecordPage"/> until its first change.
/// </summary>
/// <remarks><c>ImmutableSortedDictionary</c> is slower, and allocates on every write.</remarks>
internal sealed class RecordTree
{
    // Small enough that copying a node after a capture is cheap, and large enough to keep the tree shallow.
    private const int Capacity = 32;

    /// <summary>The size below which a node is merged with a neighbor, if the result is within <c>JoinUpTo</c>.</summary>
    private const int JoinBelow = Capacity / 4;

    /// <summary>The largest size of a merged node. It has room left, so that the next insert does not split it again.</summary>
    private const int JoinUpTo = Capacity * 3 / 4;

    /// <summary>How full a node is left when keys arrive in ascending order.</summary>
    private const int FillInOrder = Capacity - 2;

    /// <summary>The owner of the nodes that are not shared with a capture. Each capture replaces the owner.</summary>
    private object _owner = new();
    private Node _root;

    public RecordTree() => _root = new Node(_owner, isLeaf: true);

    private RecordTree(Node root) => _root = root;

    public int Count { get; private set; }

    public KeyRecord? this[ReadOnlySpan<byte> key]
    {
        get
        {
            var node = _root;
            while (node.Children is { } children)
            {
                node = children[node.ChildFor(key)];
            }

            var at = node.Find(key);
            return at < 0 ? null : node.RecordAt(at);
        }
    }

    /// <summary>A reference to a key's record, as <see cref="KeyRecord.Of"/> reads it. The caller must fill a new key's slot.</summary>
    public ref object? Slot(scoped ReadOnlySpan<byte> key)
    {
        _root = Own(_root);
        if (_root.Count == Capacity)
        {
            // Full nodes are split on the way down, and the root needs a parent for that.
            var above = new Node(_owner, isLeaf: false);
            above.Insert(0, null, _root);
            _root = above;
        }

        var node = _root;
        while (node.Children is { } children)
        {
            var at = node.ChildFor(key);
            children[at] = Own(children[at]);
            if (children[at].Count == Capacity)
            {
                Split(node, at, key);
                at = node.ChildFor(key);
            }

            node = children[at];
        }

        var position = node.Find(key);
        if (position < 0)
        {
            position = ~position;
            node.Insert(position, null, child: null);
            Count++;
        }

        return ref node.Records[position];
    }

    public object? Remove(ReadOnlySpan<byte> key)
    {
        if (this[key] is null)
        {
            return null;
        }

        _root = Own(_root);
        var removed = RemoveFrom(_root, key);
        while (_root is { Children: { } children, Count: 1 })
        {
            _root = children[0];
        }

        Count--;
        return removed;
    }

    /// <summary>Enumerates records in key order, starting at a key. The tree must not change during the enumeration.</summary>
    public IEnumerable<KeyRecord> From(ReadOnlyMemory<byte> first)
    {
        foreach (var leaf in _root.LeavesFrom(first))
        {
            var found = leaf.Find(first.Span);
            var start = found < 0 ? ~found : found;
            for (var at = start; at < leaf.Count; at++)
            {
                yield return leaf.RecordAt(at);
            }
        }
    }

    /// <summary>A copy that another thread may read while this tree changes.</summary>
    public RecordTree Capture()
    {
        _owner = new object();
        return new(_root) { Count = Count };
    }

    /// <summary>Returns a node that may be changed: the node itself, or a copy if it is a page or a capture shares it.</summary>
    private Node Own(Node node) => node.Owner == _owner ? node : node.CopyFrom(0, _owner);

    /// <summary>Splits a full child in half. For ascending keys, the left node stays almost full instead.</summary>
    private void Split(Node parent, int at, ReadOnlySpan<byte> key)
    {
        var left = parent.Children![at];
        var inOrder = at == parent.Count - 1 && key.SequenceCompareTo(KeyRecord.KeyOfStored(left.Records[left.Count - 1])) > 0;
        var right = left.CopyFrom(inOrder ? FillInOrder : Capacity / 2, _owner);
        left.Truncate(Capacity - right.Count);
        parent.Insert(at + 1, KeyRecord.Of(right.Records[0]).KeyOnly.ToArray(), right);
    }

    private object RemoveFrom(Node node, ReadOnlySpan<byte> key)
    {
        if (node.Children is not { } children)
        {
            var position = node.Find(key);
            var record = node.Records[position]!;
            node.RemoveAt(position);
            return record;
        }

        var at = node.ChildFor(key);
        children[at] = Own(children[at]);
        var removed = RemoveFrom(children[at], key);

        // The first child merges with its right neighbor, and every other child with its left one.
        var left = Math.Max(at - 1, 0);
        if (children[at].Count < JoinBelow && node.Count > 1 && children[left].Count + children[left + 1].Count <= JoinUpTo)
        {
            children[left] = Own(children[left]);
            children[left].Append(children[left + 1], node.Records[left + 1]);
            node.RemoveAt(left + 1);
        }

        return removed;
    }

    /// <summary>Builds a tree from the bottom up, from records in ascending order. That needs no search and no split.</summary>
    public sealed class Builder
    {
        private readonly RecordPage.Writer _page = new(FillInOrder);
        private readonly List<Node> _leaves = [];
        private KeyRecord _last;
        private int _count;

        /// <summary>Adds a copy of a record.</summary>
        /// <exception cref="InvalidDataException">Its key is not greater than the previous one. No search would find it.</exception>
        public void Add(KeyRecord record)
        {
            if (_count > 0 && record.Key.SequenceCompareTo(_last.Key) <= 0)
            {
                throw new InvalidDataException($"The keys are not in ascending order after {_count} keys.");
            }

            _last = _page.Add(record.Bytes.Span);
            _count++;
            if (_page.Count == FillInOrder)
            {
                _leaves.Add(new Node(_page.Finish()));
            }
        }

        public RecordTree Build()
        {
            if (_page.Count > 0)
            {
                _leaves.Add(new Node(_page.Finish()));
            }

            var tree = new RecordTree { Count = _count };
            var level = _leaves;
            while (level.Count > 1)
            {
                level = [.. level.Chunk(FillInOrder).Select(children => ParentOf(children, tree._owner))];
            }

            tree._root = level.SingleOrDefault(tree._root);
            return tree;
        }

        private static Node ParentOf(Node[] children, object owner)
        {
            var parent = new Node(owner, isLeaf: false);
            foreach (var child in children)
            {
                // The first child gets its key too, because the next level takes it from there.
                parent.Insert(parent.Count, child.RecordAt(0).KeyOnly.ToArray(), child);
            }

            return parent;
        }
    }

    /// <summary>A leaf has records. An inner node has children, plus the smallest key under every child but the first.</summary>
    private sealed class Node
    {
        private readonly RecordPage? _page;

        public Node(object owner, bool isLeaf)
        {
            Owner = owner;
            Records = new object[Capacity];
            Children = isLeaf ? null : new Node[Capacity];
        }

        /// <summary>A leaf without an owner. It is copied before any change, and the copy has an array for each record.</summary>
        public Node(RecordPage page)
        {
            _page = page;
            Records = [];
            Count = page.Count;
        }

        public object? Owner { get; }

        public int Count { get; private set; }

        /// <summary>The node's records; empty for a page. Use <see cref="RecordAt"/> to read a node that may be a page.</summary>
        public object?[] Records { get; }

        public Node[]? Children { get; }

        public KeyRecord RecordAt(int at) => _page is null ? KeyRecord.Of(Records[at]) : _page[at];

        /// <summary>The position of a key, or the complement of its insertion position.</summary>
        public int Find(ReadOnlySpan<byte> key, int low = 0)
        {
            var high = Count - 1;
            while (low <= high)
            {
                var middle = (low + high) >>> 1;
                var order = KeyAt(middle).SequenceCompareTo(key);
                if (order == 0)
                {
                    return middle;
                }

                if (order < 0)
                {
                    low = middle + 1;
                }
                else
                {
                    high = middle - 1;
                }
            }

            return ~low;
        }

        public int ChildFor(ReadOnlySpan<byte> key)
        {
            var at = Find(key, low: 1);
            return at < 0 ? ~at - 1 : at;
        }

        public IEnumerable<Node> LeavesFrom(ReadOnlyMemory<byte> first) =>
            Children is null ? [this] : Children.Take(ChildFor(first.Span)..Count).SelectMany(child => child.LeavesFrom(first));

        public Node CopyFrom(int start, object newOwner)
        {
            var copy = new Node(newOwner, Children is null) { Count = Count - start };
            CopyTail(start, copy, 0);
            return copy;
        }

        public void Insert(int at, object? record, Node? child)
        {
            CopyTail(at, this, at + 1);
            Records[at] = record;
            Children?[at] = child!;
            Count++;
        }

        public void RemoveAt(int at)
        {
            CopyTail(at + 1, this, at);
            Truncate(Count - 1);
        }

        public void Append(Node right, object? smallestKey)
        {
            right.CopyTail(0, this, Count);
            if (Children is not null)
            {
                Records[Count] = smallestKey;
            }

            Count += right.Count;
        }

        public void Truncate(int count)
        {
            Records.AsSpan(count..Count).Clear();
            Children?.AsSpan(count..Count).Clear();
            Count = count;
        }

        private ReadOnlySpan<byte> KeyAt(int at) => _page is null ? KeyRecord.KeyOfStored(Records[at]) : _page[at].Key;

        private void CopyTail(int start, Node target, int at)
        {
            if (_page is not null)
            {
                for (var position = start; position < Count; position++)
                {
                    target.Records[at + position - start] = _page.Unpack(position);
                }

                return;
            }

            Records.AsSpan(start..Count).CopyTo(target.Records.AsSpan(at));
            Children?.AsSpan(start..Count).CopyTo(target.Children.AsSpan(at));
        }
    }
}
