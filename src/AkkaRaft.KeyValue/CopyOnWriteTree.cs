namespace AkkaRaft.KeyValue;

/// <summary>
/// A B+ tree with constant-time captures. Nodes change in place, and are copied on their first change after a capture. <c>TOrder</c> is a
/// struct to avoid virtual calls.
/// </summary>
internal sealed class CopyOnWriteTree<TKey, TValue, TOrder>
    where TValue : class
    where TOrder : struct, IComparer<TKey>
{
    private const int Capacity = 32;

    /// <summary>Two nodes that fit into one with room to spare are joined, so that removals do not leave many small nodes.</summary>
    private const int JoinBelow = Capacity / 4;
    private const int JoinUpTo = Capacity * 3 / 4;

    /// <summary>Nodes with this owner are not shared with a capture. Each capture replaces the owner.</summary>
    private object _owner = new();
    private Node _root;

    public CopyOnWriteTree() => _root = new Node(_owner, isLeaf: true);

    private CopyOnWriteTree(Node root) => _root = root;

    public int Count { get; private set; }

    public TValue? this[TKey key]
    {
        get
        {
            var node = _root;
            while (node.Children is { } children)
            {
                node = children[node.ChildFor(key)];
            }

            var at = node.Find(key);
            return at < 0 ? null : node.Values![at];
        }
    }

    /// <summary>A reference to a key's value. It is null if the key is new; the caller assigns a value at once.</summary>
    public ref TValue? Slot(TKey key)
    {
        _root = Own(_root);
        if (_root.Count == Capacity)
        {
            var above = new Node(_owner, isLeaf: false);
            above.Insert(0, _root.Keys[0], _root);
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
            node.Insert(position, key, child: null);
            Count++;
        }

        return ref node.Values![position];
    }

    public TValue? Remove(TKey key)
    {
        if (this[key] is not { } removed)
        {
            return null;
        }

        _root = Own(_root);
        RemoveFrom(_root, key);
        while (_root is { Children: { } children, Count: 1 })
        {
            _root = children[0];
        }

        Count--;
        return removed;
    }

    /// <summary>The tree must not change during the enumeration.</summary>
    public IEnumerable<KeyValuePair<TKey, TValue>> From(TKey first)
    {
        foreach (var leaf in _root.LeavesFrom(first))
        {
            var found = leaf.Find(first);
            for (var at = found < 0 ? ~found : found; at < leaf.Count; at++)
            {
                yield return KeyValuePair.Create(leaf.Keys[at], leaf.Values![at]!);
            }
        }
    }

    /// <summary>A copy that another thread may read while this tree changes.</summary>
    public CopyOnWriteTree<TKey, TValue, TOrder> Capture()
    {
        _owner = new object();
        return new(_root) { Count = Count };
    }

    private Node Own(Node node) => node.Owner == _owner ? node : node.CopyFrom(0, _owner);

    /// <summary>Splits a full child in half. For ascending keys, the left node stays almost full instead.</summary>
    private void Split(Node parent, int at, TKey key)
    {
        var left = parent.Children![at];
        var inOrder = at == parent.Count - 1 && default(TOrder).Compare(key, left.Keys[left.Count - 1]) > 0;
        var right = left.CopyFrom(inOrder ? Capacity - 2 : Capacity / 2, _owner);
        left.Truncate(Capacity - right.Count);
        parent.Insert(at + 1, right.Keys[0], right);
    }

    private void RemoveFrom(Node node, TKey key)
    {
        if (node.Children is not { } children)
        {
            node.RemoveAt(node.Find(key));
            return;
        }

        var at = node.ChildFor(key);
        children[at] = Own(children[at]);
        RemoveFrom(children[at], key);
        var left = Math.Max(at - 1, 0);
        if (children[at].Count < JoinBelow && node.Count > 1 && children[left].Count + children[left + 1].Count <= JoinUpTo)
        {
            children[left] = Own(children[left]);
            children[left].Append(children[left + 1], node.Keys[left + 1]);
            node.RemoveAt(left + 1);
        }
    }

    /// <summary>A leaf has values. An inner node has children and, for each but the first, the least key of its subtree.</summary>
    private sealed class Node(object owner, bool isLeaf)
    {
        public object Owner { get; } = owner;

        public int Count { get; private set; }

        public TKey[] Keys { get; } = new TKey[Capacity];

        public TValue?[]? Values { get; } = isLeaf ? new TValue?[Capacity] : null;

        public Node[]? Children { get; } = isLeaf ? null : new Node[Capacity];

        private Array Items => (Array?)Children ?? Values!;

        /// <summary>The position of a key, or the complement of its insertion position.</summary>
        public int Find(TKey key, int low = 0)
        {
            for (var high = Count - 1; low <= high;)
            {
                var middle = (low + high) >>> 1;
                switch (default(TOrder).Compare(Keys[middle], key))
                {
                    case < 0:
                        low = middle + 1;
                        break;
                    case > 0:
                        high = middle - 1;
                        break;
                    default:
                        return middle;
                }
            }

            return ~low;
        }

        public int ChildFor(TKey key)
        {
            var at = Find(key, low: 1);
            return at < 0 ? ~at - 1 : at;
        }

        public IEnumerable<Node> LeavesFrom(TKey first) =>
            Children is null ? [this] : Children.Take(ChildFor(first)..Count).SelectMany(child => child.LeavesFrom(first));

        public Node CopyFrom(int start, object newOwner)
        {
            var copy = new Node(newOwner, Children is null) { Count = Count - start };
            CopyTail(start, copy, 0);
            return copy;
        }

        public void Insert(int at, TKey key, Node? child)
        {
            CopyTail(at, this, at + 1);
            Keys[at] = key;
            Values?[at] = null;
            Children?[at] = child!;
            Count++;
        }

        public void RemoveAt(int at)
        {
            CopyTail(at + 1, this, at);
            Truncate(Count - 1);
        }

        public void Append(Node right, TKey leastKey)
        {
            right.CopyTail(0, this, Count);
            if (Children is not null)
            {
                Keys[Count] = leastKey;
            }

            Count += right.Count;
        }

        public void Truncate(int count)
        {
            Array.Clear(Keys, count, Count - count);
            Array.Clear(Items, count, Count - count);
            Count = count;
        }

        private void CopyTail(int start, Node target, int at)
        {
            Array.Copy(Keys, start, target.Keys, at, Count - start);
            Array.Copy(Items, start, target.Items, at, Count - start);
        }
    }
}

/// <summary>The ordinal order of strings, the same on each machine and in each culture.</summary>
internal readonly struct OrdinalOrder : IComparer<string>
{
    public int Compare(string? x, string? y) => string.CompareOrdinal(x, y);
}

internal readonly struct NumericOrder : IComparer<long>
{
    public int Compare(long x, long y) => x.CompareTo(y);
}
