using Google.Protobuf;

namespace AkkaRaft.KeyValue.Store;

/// <summary>
/// Maps ranges of keys to values, and finds a range that contains a key in logarithmic time. It is an interval tree: ranges are ordered by
/// their start, and each node knows the highest end below it. Random priorities keep it balanced (a treap).
/// </summary>
internal sealed class RangeTree<T>
    where T : class, new()
{
    private Node? _root;

    public T GetOrAdd(KeyRange range)
    {
        var limit = range.Limit;
        var node = _root;
        while (node is not null)
        {
            var side = node.Locate(range.Key, limit);
            if (side == 0)
            {
                return node.Value;
            }

            node = side < 0 ? node.Left : node.Right;
        }

        var added = new Node(range.Key, limit);
        _root = Insert(_root, added);
        return added.Value;
    }

    public void Remove(KeyRange range) => _root = Remove(_root, range.Key, range.Limit);

    /// <summary>Removes one of the ranges that contain a key, and returns its value. Returns null if there is none.</summary>
    public T? RemoveOneContaining(ReadOnlySpan<byte> key)
    {
        var node = _root;
        while (node is not null && IsBefore(key, node.HighestLimit))
        {
            var startsAfterKey = key.SequenceCompareTo(node.Start.Span) < 0;
            if (!startsAfterKey && IsBefore(key, node.Limit))
            {
                _root = Remove(_root, node.Start, node.Limit);
                return node.Value;
            }

            // If this range starts at or before the key, so do all ranges on the left. One of them matches if it ends after the key.
            var goesLeft = startsAfterKey || (node.Left is { } left && IsBefore(key, left.HighestLimit));
            node = goesLeft ? node.Left : node.Right;
        }

        return null;
    }

    private static bool IsBefore(ReadOnlySpan<byte> key, ByteString? limit) => limit is null || key.SequenceCompareTo(limit.Span) < 0;

    private static Node Insert(Node? node, Node added)
    {
        if (node is null)
        {
            return added;
        }

        if (node.Locate(added.Start, added.Limit) < 0)
        {
            var left = Insert(node.Left, added);
            node.With(left, node.Right);
            return left.Priority > node.Priority ? RotateRight(node, left) : node;
        }

        var right = Insert(node.Right, added);
        node.With(node.Left, right);
        return right.Priority > node.Priority ? RotateLeft(node, right) : node;
    }

    private static Node RotateRight(Node parent, Node left)
    {
        parent.With(left.Right, parent.Right);
        return left.With(left.Left, parent);
    }

    private static Node RotateLeft(Node parent, Node right)
    {
        parent.With(parent.Left, right.Left);
        return right.With(parent, right.Right);
    }

    private static Node? Remove(Node? node, ByteString start, ByteString? limit) => node?.Locate(start, limit) switch
    {
        null => null,
        < 0 => node.With(Remove(node.Left, start, limit), node.Right),
        > 0 => node.With(node.Left, Remove(node.Right, start, limit)),
        0 => Join(node.Left, node.Right),
    };

    private static Node? Join(Node? left, Node? right)
    {
        if (left is null || right is null)
        {
            return left ?? right;
        }

        return left.Priority > right.Priority
            ? left.With(left.Left, Join(left.Right, right))
            : right.With(Join(left, right.Left), right.Right);
    }

    /// <summary>A range. A limit is the first key after a range, or null if the range has no end.</summary>
    private sealed class Node
    {
        public Node(ByteString start, ByteString? limit)
        {
            Start = start;
            Limit = limit;
            HighestLimit = limit;
        }

        public ByteString Start { get; }

        public ByteString? Limit { get; }

        public ByteString? HighestLimit { get; private set; }

        public T Value { get; } = new();

        /// <summary>
        /// The node's random priority. Watchers are not part of the replicated state, so the shape of the tree may differ between servers.
        /// </summary>
        public int Priority { get; } = Random.Shared.Next();

        public Node? Left { get; private set; }

        public Node? Right { get; private set; }

        /// <summary>Negative if a range belongs on the left, positive if on the right, and 0 if it is this one.</summary>
        public int Locate(ByteString start, ByteString? limit)
        {
            var order = KeyComparer.CompareLimits(start, Start);
            return order != 0 ? order : KeyComparer.CompareLimits(limit, Limit);
        }

        /// <summary>Replaces the children, and returns this node.</summary>
        public Node With(Node? left, Node? right)
        {
            Left = left;
            Right = right;
            HighestLimit = Limit;
            Include(left);
            Include(right);
            return this;
        }

        private void Include(Node? child)
        {
            if (child is not null && KeyComparer.CompareLimits(child.HighestLimit, HighestLimit) > 0)
            {
                HighestLimit = child.HighestLimit;
            }
        }
    }
}
