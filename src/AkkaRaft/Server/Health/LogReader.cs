using System.Text;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;
using AkkaRaft.StateMachines;
using AkkaRaft.Wire;

namespace AkkaRaft.Server;

/// <summary>Reads pages of the log for operators. A page is small, because it is made on the server's thread.</summary>
internal sealed class LogReader(RaftSettings settings, ServerContext server, StateMachineFactory stateMachines)
{
    private const int MaxEntries = 256;

    /// <summary>The most entries that one request looks at. Passing over another entity's command takes only a comparison.</summary>
    private const int MaxSearched = 4096;
    private const int MaxPageBytes = 256 * 1024;

    /// <summary>An estimate for an entry's index, term, kind and framing.</summary>
    private const int EntryOverheadBytes = 64;

    /// <summary>The most bytes that one UTF-16 character takes in UTF-8.</summary>
    private const int MaxBytesPerCharacter = 3;

    private readonly EntryPrinter _printer = new(stateMachines.Codec);

    public LogPage Read(ReadLogRequest request)
    {
        // The other half of the frame is for the status, which is part of the answer.
        var frame = request.MaxAnswerBytes > 0 ? Math.Min(request.MaxAnswerBytes, settings.MaxAnswerBytes) : settings.MaxAnswerBytes;
        var maxBytes = Math.Min(frame / 2, MaxPageBytes);
        var usedBytes = 0L;
        var entity = Encoding.UTF8.GetBytes(request.Entity);
        var time = stateMachines.UsesContext ? TimeBefore(request.From) : default;
        var searched = LogIndex.Zero;
        List<RaftLogEntry> page = [];
        foreach (var entry in EntriesFrom(request.From).TakeWhile(entry => entry.Index <= request.To).Take(MaxSearched))
        {
            time = entry.Time > time ? entry.Time : time;
            if ((entity.Length > 0 ? DescribeIfFor(entity, entry, time) : Describe(entry, time)) is not { } found)
            {
                searched = entry.Index;
                continue;
            }

            var printed = found with { Error = ErrorOf(entry) };
            var errorBytes = Encoding.UTF8.GetByteCount(printed.Error ?? "");
            var sizeBytes = EntryOverheadBytes + Encoding.UTF8.GetByteCount(printed.Name) + Encoding.UTF8.GetByteCount(printed.Json)
                + errorBytes;

            // A large command with a short description still takes time to decode.
            usedBytes += Math.Max(sizeBytes, entry.SizeBytes);
            if (page.Count == MaxEntries || (usedBytes > maxBytes && page.Count > 0))
            {
                break;
            }

            page.Add(sizeBytes <= maxBytes ? printed : Truncate(printed, Math.Max(0, maxBytes - errorBytes)));
        }

        return new LogPage(page) { PassedOver = searched };
    }

    private RaftLogEntry Describe(LogEntry entry, DateTime time)
    {
        var described = entry.Payload is FireTimer && stateMachines.FiredTimers.TryFind(entry.Index, out var fired) && fired is not null
            ? _printer.Describe(entry, fired)
            : _printer.Describe(entry);

        // For other entries, the time may be that of an earlier batch.
        return described.IsCommand ? described with { UtcTicks = time.Ticks } : described;
    }

    /// <summary>
    /// Describes an entry if it is the entity's, and otherwise returns null. A timer whose command is unknown may be the entity's, and
    /// comes without a name.
    /// </summary>
    private RaftLogEntry? DescribeIfFor(byte[] entity, LogEntry entry, DateTime time)
    {
        var command = (entry.Payload as SessionCommand)?.Command ?? entry.Payload as Command;
        if (entry.Payload is FireTimer && !stateMachines.FiredTimers.TryFind(entry.Index, out command))
        {
            return entry.Index <= server.Protocol.LastApplied ? _printer.Describe(entry) : null;
        }

        return command is not null && EntityPayload.IsFor(command, entity)
            ? _printer.Describe(entry, EntityPayload.Unwrap(command).Payload) with { UtcTicks = time.Ticks }
            : null;
    }

    private string? ErrorOf(LogEntry entry) =>
        server.Protocol.DecisionAbout(entry.Index) is { } decision ? decision.Error ?? "an operator skipped the entry" : null;

    /// <summary>
    /// Finds the latest time in the entries before a page. Only the first entry of a batch has a time, and a page can begin after that
    /// entry.
    /// </summary>
    private DateTime TimeBefore(LogIndex first)
    {
        var oldest = Math.Max(first.Value - MaxSearched, server.Protocol.LastIncludedIndex.Next.Value);
        for (var index = first.Value - 1; index >= oldest; index--)
        {
            if (server.Protocol.EntryAt(new LogIndex(index)) is { Time.Ticks: > 0 } entry)
            {
                return entry.Time;
            }
        }

        return default;
    }

    private IEnumerable<LogEntry> EntriesFrom(LogIndex first)
    {
        var oldest = server.Protocol.LastIncludedIndex.Next;
        for (var index = LogIndex.Max(first, oldest); server.Protocol.EntryAt(index) is { } entry; index = index.Next)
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
