using System.Collections.Immutable;
using System.Text;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Entities;

/// <summary>
/// The states of a group's entities, and their ids in ordinal order. A command finds its state by hash. Only a creation or a deletion
/// changes the tree of ids, which takes 48 bytes for each. Its nodes know their sizes, so neither a page nor a count visits other ids.
/// </summary>
internal sealed class EntityTable(Dictionary<string, object?> states)
{
    /// <summary>
    /// The size limit of a page of ids. A page fits into the smallest frame that Akka.Remote allows, which is 32,000 bytes.
    /// </summary>
    public const int MaxPageBytes = 16 * 1024;

    // Protobuf puts a tag and a length before each id.
    private const int BytesBeforeId = 3;

    private readonly ImmutableSortedSet<string>.Builder _ids = states.Keys.ToImmutableSortedSet(StringComparer.Ordinal).ToBuilder();

    public IReadOnlyDictionary<string, object?> States => states;

    public IEnumerable<string> Ids => _ids;

    public void Set(string id, object? state)
    {
        var before = states.Count;
        states[id] = state;
        if (states.Count > before)
        {
            _ids.Add(id);
        }
    }

    public void Remove(string id)
    {
        states.Remove(id);
        _ids.Remove(id);
    }

    /// <summary>Gives back the memory of deleted entities. This can visit all others.</summary>
    public void Trim()
    {
        if (states.Count < states.Capacity / 4)
        {
            states.TrimExcess();
        }
    }

    public Proto.IdPage Find(Proto.IdQuery query)
    {
        var first = FirstFrom(query.Prefix);
        var end = EndOf(query.Prefix, first);
        var page = new Proto.IdPage { Count = end - first };

        // No text lies between an id and that id with a zero after it.
        var next = Math.Max(first, FirstFrom($"{query.After}\0"));
        var bytes = 0;
        while (next < end && page.Ids.Count < query.Limit && bytes + SizeOf(_ids[next]) <= MaxPageBytes)
        {
            page.Ids.Add(_ids[next]);
            bytes += SizeOf(_ids[next]);
            next++;
        }

        page.HasMore = next < end;
        return page;
    }

    private static int SizeOf(string id) => BytesBeforeId + Encoding.UTF8.GetByteCount(id);

    /// <summary>The position of the first id that is not before a text.</summary>
    private int FirstFrom(string text)
    {
        var position = _ids.IndexOf(text);
        return position >= 0 ? position : ~position;
    }

    /// <summary>Searches for the position after the last id with a prefix. All those ids follow each other from <c>first</c> on.</summary>
    private int EndOf(string prefix, int first)
    {
        var end = _ids.Count;
        while (first < end)
        {
            var middle = first + ((end - first) / 2);
            if (_ids[middle].StartsWith(prefix, StringComparison.Ordinal))
            {
                first = middle + 1;
            }
            else
            {
                end = middle;
            }
        }

        return end;
    }
}
