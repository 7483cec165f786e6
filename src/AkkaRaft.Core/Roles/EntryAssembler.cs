using AkkaRaft.Core.Messages;

namespace AkkaRaft.Core.Roles;

/// <summary>Joins the parts of a large entry on a follower.</summary>
/// <remarks>
/// If a part is lost, the entry stays incomplete, and the next heartbeat reveals that to the leader like any lost request. The leader then
/// starts over. The earlier parts are kept, so each attempt gets further on a link that loses many messages.
/// </remarks>
internal sealed class EntryAssembler
{
    private readonly PartBuffer _buffer = new();

    /// <summary>Identifies the bytes, because a leader never changes its log during its term.</summary>
    private (ServerId Leader, Term Term, LogIndex Index) _source;

    /// <summary>Keeps a request's part. If that is the last one and none is missing, returns a request with the whole entry.</summary>
    public AppendEntries Add(AppendEntries request)
    {
        if (request.Part is not { } part)
        {
            return request;
        }

        var source = (request.From, request.Term, part.Entry.Index);
        if (source != _source)
        {
            _source = source;
            _buffer.Clear();
        }

        _buffer.Add(part.Offset, part.Data);
        return part.IsLast && _buffer.Length == part.TotalBytes
            ? request with { Part = null, Entries = [EntryPart.WithData(part.Entry, _buffer.Take())] }
            : request;
    }
}
