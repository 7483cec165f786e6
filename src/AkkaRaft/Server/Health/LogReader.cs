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
    public const string UnknownOutcome = "this server does not know the result";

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
        var times = TimesBefore(request.From);
        var searched = LogIndex.Zero;
        List<RaftLogEntry> page = [];
        foreach (var entry in EntriesFrom(request.From).TakeWhile(entry => entry.Index <= request.To).Take(MaxSearched))
        {
            var ticks = times.TicksOf(entry);
            if ((entity.Length > 0 ? DescribeIfFor(entity, entry) : Describe(entry)) is not { } found)
            {
                searched = entry.Index;
                continue;
            }

            var printed = found with { Error = ErrorOf(entry), UtcTicks = ticks, Outcome = OutcomeOf(found) };
            var textBytes = Encoding.UTF8.GetByteCount(printed.Error + printed.Words + printed.Outcome);
            var sizeBytes = EntryOverheadBytes + Encoding.UTF8.GetByteCount(printed.Name) + Encoding.UTF8.GetByteCount(printed.Json)
                + textBytes;

            // A large command with a short description still takes time to decode.
            usedBytes += Math.Max(sizeBytes, entry.SizeBytes);
            if (page.Count == MaxEntries || (usedBytes > maxBytes && page.Count > 0))
            {
                break;
            }

            page.Add(sizeBytes <= maxBytes ? printed : Truncate(printed, Math.Max(0, maxBytes - textBytes)));
        }

        return new LogPage(page) { PassedOver = searched };
    }

    private RaftLogEntry Describe(LogEntry entry) =>
        entry.Payload is FireTimer && stateMachines.FiredTimers.TryFind(entry.Index, out var fired) && fired is not null
            ? _printer.Describe(entry, fired)
            : _printer.Describe(entry);

    /// <summary>
    /// Describes an entry if it is the entity's, and otherwise returns null. A timer whose command is unknown may be the entity's, and
    /// comes without a name.
    /// </summary>
    private RaftLogEntry? DescribeIfFor(byte[] entity, LogEntry entry)
    {
        var command = (entry.Payload as SessionCommand)?.Command ?? entry.Payload as Command;
        if (entry.Payload is FireTimer && !stateMachines.FiredTimers.TryFind(entry.Index, out command))
        {
            return entry.Index <= server.Protocol.LastApplied ? _printer.Describe(entry) : null;
        }

        return command is not null && EntityPayload.IsFor(command, entity)
            ? _printer.Describe(entry, EntityPayload.Unwrap(command).Payload)
            : null;
    }

    private string? ErrorOf(LogEntry entry) =>
        server.Protocol.DecisionAbout(entry.Index) is { } decision ? decision.Error ?? SkippedPayload.ByOperator : null;

    /// <summary>Without an outcome, a command that the store has refused would read as if it had taken effect.</summary>
    private string OutcomeOf(RaftLogEntry entry)
    {
        var hasOutcome = stateMachines.Attached is not null && entry.IsCommand && entry.Index <= server.Protocol.CommitIndex
            && server.Protocol.DecisionAbout(entry.Index) is null;
        if (!hasOutcome)
        {
            return "";
        }

        return stateMachines.Outcomes.Find(entry.Index)
            ?? (entry.Index <= server.Protocol.LastApplied ? UnknownOutcome : "not applied yet");
    }

    /// <summary>
    /// Finds the latest time in the entries before a page. Only the first entry of a batch has a time, and a page can begin after that
    /// entry.
    /// </summary>
    private BatchTime TimesBefore(LogIndex first)
    {
        var times = new BatchTime();
        var oldest = Math.Max(first.Value - MaxSearched, server.Protocol.LastIncludedIndex.Next.Value);
        for (var index = first.Value - 1; index >= oldest; index--)
        {
            if (server.Protocol.EntryAt(new LogIndex(index)) is { Time.Ticks: > 0 } entry)
            {
                times.TicksOf(entry);
                break;
            }
        }

        return times;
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
        return entry with { Json = length == 0 ? "" : StoredText.Cut(entry.Json, length), IsTruncated = true };
    }
}
