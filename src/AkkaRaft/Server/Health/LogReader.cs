using System.Text;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;
using AkkaRaft.Server.Protocol;
using AkkaRaft.Wire;

namespace AkkaRaft.Server.Health;

/// <summary>Reads pages of the log for operators. A page is small, because it is made on the server's thread.</summary>
internal sealed class LogReader(RaftSettings settings, ServerContext server, PayloadCodec codec)
{
    private const int MaxEntries = 256;
    private const int MaxPageBytes = 256 * 1024;

    /// <summary>An estimate for an entry's index, term, kind and framing.</summary>
    private const int EntryOverheadBytes = 64;

    /// <summary>The most bytes that one UTF-16 character takes in UTF-8.</summary>
    private const int MaxBytesPerCharacter = 3;

    private readonly EntryPrinter _printer = new(codec);

    public LogPage Read(ReadLogRequest request)
    {
        // The other half of the frame is for the status, which is part of the answer.
        var frame = request.MaxAnswerBytes > 0 ? Math.Min(request.MaxAnswerBytes, settings.MaxAnswerBytes) : settings.MaxAnswerBytes;
        var maxBytes = Math.Min(frame / 2, MaxPageBytes);
        var usedBytes = 0L;
        List<RaftLogEntry> page = [];
        foreach (var entry in EntriesFrom(request.From).TakeWhile(entry => entry.Index <= request.To).Take(MaxEntries))
        {
            var printed = _printer.Describe(entry);
            var sizeBytes = EntryOverheadBytes + Encoding.UTF8.GetByteCount(printed.Name) + Encoding.UTF8.GetByteCount(printed.Json);

            // A large command with a short description still takes time to decode.
            usedBytes += Math.Max(sizeBytes, entry.SizeBytes);
            if (usedBytes > maxBytes && page.Count > 0)
            {
                break;
            }

            page.Add(sizeBytes <= maxBytes ? printed : Truncate(printed, maxBytes));
        }

        return new LogPage(page);
    }

    /// <summary>The state keeps lost commands, so they can be read even after the log has been trimmed.</summary>
    private IEnumerable<LogEntry> EntriesFrom(LogIndex first)
    {
        var trimmed = server.Protocol.LastIncludedIndex;
        foreach (var lost in server.State.Presumed.Where(each => each.IsLost && each.Index >= first && each.Index <= trimmed))
        {
            yield return new LogEntry(lost.Index, lost.Term, lost.Command);
        }

        for (var index = LogIndex.Max(first, trimmed.Next); server.Protocol.EntryAt(index) is { } entry; index = index.Next)
        {
            yield return entry;
        }
    }

    private static RaftLogEntry Truncate(RaftLogEntry entry, int maxBytes)
    {
        var length = Math.Min(entry.Json.Length, maxBytes / MaxBytesPerCharacter);
        return entry with { Json = entry.Json[..length], IsTruncated = true };
    }
}
