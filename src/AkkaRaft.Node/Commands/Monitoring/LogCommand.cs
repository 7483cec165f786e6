using System.CommandLine;
using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using AkkaRaft.Core;
using AkkaRaft.FileSystem;
using AkkaRaft.Messages;
using AkkaRaft.Node.Commands.Administration;
using AkkaRaft.Node.Commands.Common;
using AkkaRaft.Node.Connection;
using AkkaRaft.Node.Data;
using AkkaRaft.Node.Errors;
using AkkaRaft.Node.Terminal;
using AkkaRaft.Wire;

namespace AkkaRaft.Node.Commands.Monitoring;

/// <summary>The command <c>log</c>, which prints entries from a running server, a data directory or an archive.</summary>
internal sealed class LogCommand
{
    private const int DefaultCount = 20;
    private const string TimeFormat = "yyyy-MM-dd HH:mm:ssZ";

    private readonly Argument<string?> _directory =
        Parameters.OptionalText("DIR", "Read this data directory, directory of backups or archive instead of a running cluster.").ForPath();

    private readonly Option<long?> _from = Parameters.NumberOption(
        "--from", $"The first index (default: {DefaultCount} entries before the last; for an entity, all).", 1L, long.MaxValue);

    private readonly Option<long?> _to = Parameters.NumberOption(
        "--to", "The last index (default: the end of the log).", 1L, long.MaxValue);
    private readonly Option<string?> _journal = InspectCommand.JournalOption();

    public static Command Create()
    {
        var log = new LogCommand();
        Symbol[] parameters = [log._directory, log._from, log._to, log._journal];
        const string help = "Prints log entries: index, time, term, and what each asks for. With --entity, prints only that entity's.";
        return ClientCall.Define("log", help, parameters, log.RunAsync, RegionScope.OneGroup).Refuses(
            result => result.GetResult(log._directory) is { Tokens.Count: > 0 } && RegionChoice.IsGivenIn(result),
            "The log of a region can be read only from a running node. Leave out DIR, and pass --contact.");
    }

    private Task RunAsync(ClientCall call)
    {
        if (call.Get(_from) > call.Get(_to))
        {
            throw new NodeException("--from must not be greater than --to.", ExitCodes.WrongUse);
        }

        if (call.Get(_directory) is { } directory)
        {
            return ArchiveReader.At(directory, call.ClusterId) is { } archive
                ? ReadArchiveAsync(call, archive)
                : ReadDirectoryAsync(call, directory);
        }

        return call.Get(_journal) is null
            ? ReadServerAsync(call)
            : throw new NodeException("--journal requires a data directory.", ExitCodes.WrongUse);
    }

    private async Task ReadServerAsync(ClientCall call)
    {
        var source = await call.NewView().LogSourceAsync();
        var status = source.Status!;

        // A store that has failed cannot commit a login, so the request carries a proof of the password.
        var proof = await call.Store.Connection.ProveAsync(source.Contact, CancellationToken.None);
        var range = RangeOf(call, status.CompactedIndex, status.LastLogIndex);
        var request = range with { Token = proof, Entity = call.Entity ?? "" };
        var entries = EntriesIn(call, range, status.CompactedIndex, (first, last) =>
            call.Client.ReadLogAsync(source.Contact, request with { From = first, To = last }, CancellationToken.None));
        try
        {
            if (call.Entity is null)
            {
                await PrintAsync(call, status.Server.Value, entries, status, status.CommitIndex);
            }
            else
            {
                await PrintEntityAsync(call, source.Contact, request, entries, status);
            }
        }
        catch (InvalidOperationException refused)
        {
            throw new NodeException(refused.Message, ExitCodes.Failure, refused);
        }
    }

    /// <summary>Prints an entity's entries, and says what may be missing. A story with a silent gap would mislead.</summary>
    private async Task PrintEntityAsync(
        ClientCall call, string contact, ReadLogRequest request, IAsyncEnumerable<RaftLogEntry> entries, RaftStatus status)
    {
        var shown = 0;
        var unknownTimers = 0;
        await PrintAsync(call, status.Server.Value, OfEntityAsync(), status, status.CommitIndex);

        // The server may have discarded entries while they were being read.
        var discarded = (await call.Client.StatusAsync(contact)).CompactedIndex;
        List<string> notes = [];
        if (shown == 0)
        {
            notes.Add($"The log of {status.ClusterId} has no command for the entity '{request.Entity}' up to entry {request.To}.");
        }

        if (discarded.Value >= (call.Get(_from) ?? 1))
        {
            notes.Add($"Entries up to {discarded} are no longer in the log, so earlier commands may be missing.");
        }

        if (unknownTimers > 0)
        {
            notes.Add($"For {unknownTimers} of the timers that fired in this group, {status.Server} no longer knows the entity.");
        }

        if (shown == 0)
        {
            throw new NodeException(string.Join(' ', notes), ExitCodes.Failure);
        }

        notes.ForEach(note => TextOutput.Note($"akkaraft: {note}"));

        async IAsyncEnumerable<RaftLogEntry> OfEntityAsync()
        {
            await foreach (var entry in entries)
            {
                if (entry is { Kind: EntryPrinter.TimerKind, Name: "", Json: "{}" })
                {
                    unknownTimers++;
                    continue;
                }

                shown++;
                yield return entry;
            }
        }
    }

    private async Task ReadDirectoryAsync(ClientCall call, string directory)
    {
        using var held = DirectoryLock.TryHold(directory, out var obstacle);
        var path = Path.GetFullPath(directory);
        var identity = DataDirectoryInspection.IdentityOf(path);
        var location = call.Get(_journal) ?? JournalSource.Locate(path, identity.Server);
        var journal = await JournalInspection.OfAsync(location, identity, isInUse: obstacle is not null);

        var state = journal.State;
        var range = RangeOf(call, state.LastIncludedIndex, state.LastIndex);
        var printer = new EntryPrinter(new PayloadCodec(call.Client.System, allowJson: false));
        await PrintAsync(call, identity.Server, EntriesIn(call, range, state.LastIncludedIndex, Read), status: null, committed: null);
        if (!call.Json && state.LastIndex > state.LastIncludedIndex)
        {
            TextOutput.Note("akkaraft: A data directory does not say which entries are committed, or which commands were refused.");
        }

        if (journal.Errors is [var error, ..])
        {
            var verdict = journal.IsOnlyUnreadable ? "unreadable" : "damaged";
            throw new NodeException($"The journal is {verdict}, so entries may be missing: {error}", ExitCodes.Failure);
        }

        IAsyncEnumerable<RaftLogEntry> Read(LogIndex first, LogIndex last)
        {
            var times = new BatchTime();
            return state.Entries.Select(entry => (Entry: entry, Ticks: times.TicksOf(entry)))
                .Where(timed => timed.Entry.Index >= first && timed.Entry.Index <= last)
                .Select(timed => printer.Describe(timed.Entry) with { UtcTicks = timed.Ticks })
                .ToAsyncEnumerable();
        }
    }

    private async Task ReadArchiveAsync(ClientCall call, ArchiveReader reader)
    {
        var archive = reader.Archive;
        if (call.Get(_journal) is not null)
        {
            throw new NodeException("--journal requires a data directory.", ExitCodes.WrongUse);
        }

        if (archive.Last == LogIndex.Zero)
        {
            throw new NodeException($"{reader.Folder.Path} has no entries since the oldest backup.", ExitCodes.Failure);
        }

        foreach (var gap in archive.Gaps)
        {
            TextOutput.Note($"akkaraft: The archive lacks entries {gap.First} to {gap.Last}.");
        }

        var range = RangeOf(call, archive.First.Previous, archive.Last, whereOlder: "are not in the archive");
        range = range with { From = LogIndex.Max(range.From, archive.First) };
        var printer = new EntryPrinter(new PayloadCodec(call.Client.System, allowJson: false));
        var entries = EntriesIn(
            call, range, archive.StartOfRunTo(range.To).Previous, (first, last) => reader.Read(first, last, printer).ToAsyncEnumerable());
        await PrintAsync(call, server: null, entries, status: null, archive.Last);
        if (!call.Json)
        {
            TextOutput.Note("akkaraft: An archive has no results, so it does not say which commands the state machine has refused.");
        }
    }

    /// <summary>Without a first index, the text goes back until it has its usual number of lines.</summary>
    private IAsyncEnumerable<RaftLogEntry> EntriesIn(ClientCall call, ReadLogRequest range, LogIndex discarded, FoldedLog.Reader read) =>
        call.Json || call.Entity is not null || call.Get(_from) is not null
            ? read(range.From, range.To)
            : FoldedLog.TailAsync(read, discarded.Next, range.To, DefaultCount);

    private ReadLogRequest RangeOf(ClientCall call, LogIndex discarded, LogIndex last, string whereOlder = "exist only in a snapshot")
    {
        var to = Math.Min(call.Get(_to) ?? last.Value, last.Value);
        var from = call.Get(_from) ?? Math.Max(discarded.Value + 1, call.Entity is null ? to - DefaultCount + 1 : 0);
        var isGiven = call.Get(_from) is not null || call.Get(_to) is not null;
        if (isGiven && (from > last.Value || to <= discarded.Value))
        {
            var kept = last > discarded ? $"entries {discarded.Next} to {last}" : "no entries";
            throw new NodeException($"The log has {kept}, and none in this range.", ExitCodes.Failure);
        }

        if (last <= discarded && call.Entity is null)
        {
            TextOutput.Note(discarded == LogIndex.Zero
                ? "akkaraft: The log has no entries yet."
                : $"akkaraft: The log has no entries, because a snapshot has replaced all {discarded} of them. A server takes one from time"
                    + " to time, and when it stops gracefully.");
        }
        else if (from <= discarded.Value && call.Entity is null)
        {
            TextOutput.Note($"akkaraft: Entries up to {discarded} {whereOlder}.");
        }

        return new ReadLogRequest(new LogIndex(from), new LogIndex(to));
    }

    /// <summary>Prints entries as text or JSON.</summary>
    /// <remarks>Only a running server has a status. A journal does not record which entries are committed.</remarks>
    private static async Task PrintAsync(
        ClientCall call, string? server, IAsyncEnumerable<RaftLogEntry> entries, RaftStatus? status, LogIndex? committed)
    {
        if (call.Json)
        {
            var all = await entries.Select(entry => ToJson(entry, status, committed)).ToListAsync();
            var options = new JsonSerializerOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, MaxDepth = 128 };
            Console.WriteLine(JsonSerializer.Serialize(new { server, entries = all }, options));
            return;
        }

        var isCut = false;
        await foreach (var (first, entry) in FoldedLog.LinesAsync(entries))
        {
            var run = first < entry.Index ? $"  (entries {first} to {entry.Index} all advance a clock)" : "";
            var time = TimeOf(entry)?.ToString(TimeFormat, CultureInfo.InvariantCulture) ?? "-";
            var position = $"{entry.Index.Value,8}  {time.PadRight(TimeFormat.Length)}  term {entry.Term}";
            var words = EntryWords.LineOf(entry);
            isCut |= words.Contains(EntryWords.CutMark, StringComparison.Ordinal);
            TextOutput.Print($"{position}  {words}{run}{NoteOn(entry, status)}");
        }

        if (isCut)
        {
            TextOutput.Note("akkaraft: Long values are cut. Add --json to see all of them.");
        }
    }

    private static object ToJson(RaftLogEntry entry, RaftStatus? status, LogIndex? committed) => new
    {
        index = entry.Index.Value,
        term = entry.Term.Value,
        time = TimeOf(entry),
        kind = entry.Kind,
        name = entry.Name,
        content = entry.IsTruncated ? (object)entry.Json : JsonElement.Parse(entry.Json),
        text = EntryWords.LineOf(entry),
        outcome = entry.Outcome.Length > 0 ? entry.Outcome : null,
        truncated = entry.IsTruncated,
        committed = committed is null ? (bool?)null : entry.Index <= committed,
        error = ErrorAt(entry, status),
    };

    private static string NoteOn(RaftLogEntry entry, RaftStatus? status)
    {
        string?[] notes =
        [
            entry.IsTruncated ? "(cut off; read the data directory to see all of it)" : null,
            entry.Outcome.Length > 0 && ErrorAt(entry, status) is null ? $"({entry.Outcome})" : null,
            entry.Index > status?.CommitIndex ? "(not committed)" : null,
            ErrorAt(entry, status) is { } error ? $"(FAILED: {error})" : null,
        ];
        return string.Concat(notes.OfType<string>().Select(note => $"  {note}"));
    }

    private static string? ErrorAt(RaftLogEntry entry, RaftStatus? status) =>
        status?.StateMachineFailure is { } failure && failure.Index == entry.Index ? failure.Error : entry.Error;

    private static DateTime? TimeOf(RaftLogEntry entry) => entry.UtcTicks > 0 ? new DateTime(entry.UtcTicks, DateTimeKind.Utc) : null;
}
