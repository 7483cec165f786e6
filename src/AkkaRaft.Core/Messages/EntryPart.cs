using AkkaRaft.Core.Log;

namespace AkkaRaft.Core.Messages;

/// <summary>A part of a large entry.</summary>
/// <param name="Entry">The entry, whose command has only the bytes of this part.</param>
/// <param name="Offset">Where those bytes begin in the whole command.</param>
/// <param name="TotalBytes">The number of bytes in the whole command.</param>
internal sealed record EntryPart(LogEntry Entry, int Offset, int TotalBytes)
{
    public ReadOnlyMemory<byte> Data => DataOf(Entry);

    public int End => Offset + Data.Length;

    public bool IsLast => End == TotalBytes;

    /// <summary>Returns the bytes that can be sent in parts. Only commands are large.</summary>
    public static ReadOnlyMemory<byte> DataOf(LogEntry entry) => entry.Payload switch
    {
        Command command => command.Data,
        SessionCommand inSession => inSession.Command.Data,
        _ => default,
    };

    public static EntryPart Of(LogEntry whole, int offset, int maxBytes)
    {
        var data = DataOf(whole);
        return new EntryPart(WithData(whole, data.Slice(offset, Math.Min(maxBytes, data.Length - offset))), offset, data.Length);
    }

    public static LogEntry WithData(LogEntry entry, ReadOnlyMemory<byte> data) => entry with
    {
        Payload = entry.Payload is SessionCommand inSession
            ? inSession with { Command = inSession.Command with { Data = data } }
            : (Command)entry.Payload with { Data = data },
    };
}
