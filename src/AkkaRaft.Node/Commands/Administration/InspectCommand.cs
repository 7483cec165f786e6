using System.CommandLine;
using System.Runtime.Serialization;
using System.Text.Json;
using AkkaRaft.Data;
using AkkaRaft.FileSystem;
using AkkaRaft.Journal.Files;
using AkkaRaft.Journal.Sqlite;
using AkkaRaft.Node.Commands.Common;
using AkkaRaft.Node.Data;
using AkkaRaft.Node.Errors;
using AkkaRaft.Node.Terminal;
using AkkaRaft.Sharding.Hosting;

namespace AkkaRaft.Node.Commands.Administration;

/// <summary>The command <c>inspect</c>, which checks a node's files without changing them.</summary>
internal static class InspectCommand
{
    public static Command Create()
    {
        var path = new Argument<string>("PATH")
        {
            Description = "A node's data directory, a snapshot file or a backup file.",
        }.ForPath();
        var json = new Option<bool>("--json") { Description = "Print one JSON object instead of text." };
        var journal = JournalOption();
        var snapshots = SnapshotsOption();
        var command = new Command(
            "inspect", "Describes a data directory, snapshot or backup and verifies its checksums; exit code 1 if it is damaged.")
        {
            path, json, journal, snapshots,
        };
        command.SetAction(parsed =>
            RunAsync(parsed.GetRequiredValue(path), parsed.GetValue(json), parsed.GetValue(journal), parsed.GetValue(snapshots)));
        return command;
    }

    public static Option<string?> JournalOption() => new Option<string?>("--journal")
    {
        Description = "The journal, if it is outside the data directory: a file-journal folder, a SQLite file, or the connection"
            + " string of a PostgreSQL database.",
    }.NotEmpty();

    public static Option<string?> SnapshotsOption() =>
        new Option<string?>("--snapshots") { Description = "The node's snapshot-directory, if it is not the default." }.NotEmpty();

    private static async Task<int> RunAsync(string path, bool json, string? journal, string? snapshots)
    {
        if (File.Exists(path))
        {
            if (journal is not null || snapshots is not null)
            {
                throw new NodeException($"{path} is a file, but --journal and --snapshots require a data directory.", ExitCodes.WrongUse);
            }

            if (RegionBackupFile.IsOne(path))
            {
                return InspectRegionBackup(path, json);
            }

            var snapshot = SnapshotInspection.Of(path);
            TextOutput.Print(json ? JsonSerializer.Serialize(ToJson(snapshot)) : ToText(snapshot));
            return snapshot.Error is null ? ExitCodes.Success : ExitCodes.Failure;
        }

        using var held = DirectoryLock.TryHold(path, out var obstacle);
        if (DataDirectoryInspection.IsOfRegion(path))
        {
            if (snapshots is not null)
            {
                throw new NodeException($"{path} belongs to a region, so its snapshots are there. Omit --snapshots.", ExitCodes.WrongUse);
            }

            return await InspectRegionAsync(path, json, journal, isInUse: obstacle is not null);
        }

        var inspection = await DataDirectoryInspection.OfAsync(path, journal, snapshots, isInUse: obstacle is not null);
        var broken = obstacle is null && inspection.Errors.Count == 0 ? DataDirectoryInspection.FindBrokenWrite(path, journal) : null;
        TextOutput.Print(
            json ? [JsonSerializer.Serialize(ToJson(inspection, broken), JsonSerializerOptions.Web)] : LinesOf(inspection, broken));
        return inspection.Errors.Count == 0 ? ExitCodes.Success : ExitCodes.Failure;
    }

    private static async Task<int> InspectRegionAsync(string path, bool json, string? journal, bool isInUse)
    {
        var inspection = await DataDirectoryInspection.OfRegionAsync(path, journal, isInUse);
        var broken = !isInUse && inspection.Errors.Count == 0 ? DataDirectoryInspection.FindBrokenWrite(path, journal) : null;
        TextOutput.Print(
            json ? [JsonSerializer.Serialize(ToJson(inspection, broken), JsonSerializerOptions.Web)] : LinesOf(inspection, broken));
        return inspection.Problems.Count == 0 ? ExitCodes.Success : ExitCodes.Failure;
    }

    private static int InspectRegionBackup(string path, bool json)
    {
        var name = Path.GetFileName(path);
        try
        {
            using var backup = RegionBackupFile.Open(path);
            var regions = backup.Regions.Select(region => $"The region '{region.Name}' has {region.Groups.Count} groups"
                + (region.WhyIncomplete() is { } lacking ? $", but is INCOMPLETE: {lacking}." : "."));
            string[] lines = [$"{name}: {backup.SizeBytes} bytes, SHA-256 {backup.Checksum}.", .. regions, "All checksums are valid."];
            TextOutput.Print(json ? [JsonSerializer.Serialize(ToJson(path, backup))] : lines);
            return ExitCodes.Success;
        }
        catch (Exception error) when (error is InvalidDataException or SerializationException)
        {
            var text = $"{name}: {LabelOf(isDamaged: error is InvalidDataException)}: {error.Message}";
            TextOutput.Print(json ? JsonSerializer.Serialize(new { file = path, error = error.Message }) : text);
            return ExitCodes.Failure;
        }
    }

    private static IEnumerable<string> LinesOf(InspectedDirectory inspection, string? brokenWrite)
    {
        string?[] lines =
        [
            $"{inspection.Path}: server '{inspection.Identity.Server}' of cluster '{inspection.Identity.Cluster}'.",
            inspection.Journal.Facts?.ToString(),
            .. StateOf(inspection),
            .. VerdictOn(inspection.Errors, inspection.IsDamaged, brokenWrite),
        ];
        return lines.OfType<string>();
    }

    private static IEnumerable<string> LinesOf(RegionInspection inspection, string? brokenWrite)
    {
        string?[] lines =
        [
            $"{inspection.Directory}: {(inspection.Node is { } id ? $"node {id}" : "a node")} of region '{inspection.Region}'.",
            inspection.Facts?.ToString(),
            .. inspection.Replicas.SelectMany(replica => LinesOfReplica(replica.Key, replica.Value)),
            inspection is { Replicas.Count: 0, Errors.Count: 0 } ? "The node has no replicas." : null,
            .. VerdictOn(inspection.Errors, inspection.IsDamaged, brokenWrite),
            inspection.Ban is { } ban ? $"BANNED {ban}" : null,
        ];
        return lines.OfType<string>();

        static IEnumerable<string> LinesOfReplica(int group, InspectedDirectory replica) =>
        [
            $"Group {(group == RegionGroup.Placement ? "placement" : group)}: replica {replica.Identity.Server}.",
            .. StateOf(replica).Select(line => $"  {line}"),
        ];
    }

    /// <summary>Describes what a single server or a region's replica has stored.</summary>
    private static IEnumerable<string> StateOf(InspectedDirectory inspection)
    {
        var journal = inspection.Journal;
        var state = journal.State;
        var owner = journal.Owner;
        return
        [
            $"Journal: {journal.Records} records, from {journal.FirstRecord} to {journal.LastRecord}"
                + (owner is { TrimmedUpTo: > 0 } ? $", trimmed up to {owner.TrimmedUpTo}" : "")
                + (owner is null ? "." : $", incarnation {owner.Incarnation:x}."),
            $"Term {state.CurrentTerm}, voted for {state.VotedFor?.Value ?? "nobody"}.",
            state.Entries.Count == 0
                ? $"Log: no entries after {state.LastIncludedIndex}."
                : $"Log: entries {state.Entries[0].Index} to {state.LastIndex}; the last is from term {state.Entries[^1].Term}.",
            $"Members: {journal.Configuration?.ToString() ?? "not known"}.",
            .. inspection.Snapshots.Select(ToText),
        ];
    }

    private static IEnumerable<string> VerdictOn(IReadOnlyList<string> errors, bool isDamaged, string? brokenWrite)
    {
        if (errors.Count > 0)
        {
            return [.. errors.Select(error => $"{LabelOf(isDamaged)} {error}"), $"{errors.Count} errors."];
        }

        return brokenWrite is null
            ? ["All checksums are valid."]
            : [$"The last write is broken, {brokenWrite}. A crash has probably interrupted it, but it may have been acknowledged. The node"
                + " will cut it off when it starts. All other checksums are valid."];
    }

    private static string ToText(InspectedSnapshot snapshot)
    {
        var label = LabelOf(isDamaged: !snapshot.IsOnlyUnreadable);
        if (snapshot.Header is not { } header)
        {
            return $"{snapshot.Name}: {snapshot.SizeBytes} bytes, {label}: {snapshot.Error}";
        }

        var digest = snapshot.Digest is null ? "" : $"digest {snapshot.Digest}, ";
        var verdict = snapshot.Error is { } error ? $"{label}: {error}" : $"{digest}SHA-256 {snapshot.Sha256}.";
        var machine = header.StateMachine.Length > 0 ? $" of {header.StateMachine}" : "";
        var rows = header.Rows.Count > 0 ? $", {header.Rows.Count} rows" : "";
        return $"{snapshot.Name}: {snapshot.SizeBytes} bytes{machine}{rows}, from cluster '{header.ClusterId}', up to entry"
            + $" {header.LastIncludedIndex} of term {header.LastIncludedTerm}, {header.Configuration}, {verdict}";
    }

    private static string LabelOf(bool isDamaged) => isDamaged ? "DAMAGED" : "UNREADABLE";

    private static object ToJson(string path, RegionBackupFile backup) => new
    {
        file = path,
        sizeBytes = backup.SizeBytes,
        sha256 = backup.Checksum,
        regions = backup.Regions.Select(region => new
        {
            region = region.Name,
            groups = region.Groups.Count,
            leftOut = region.From(GroupSource.None),
            fromSurvivor = region.From(GroupSource.Survivor),
        }),
        error = (string?)null,
    };

    private static object ToJson(InspectedSnapshot snapshot) => new
    {
        file = snapshot.Path,
        sizeBytes = snapshot.SizeBytes,
        sha256 = snapshot.Sha256,
        cluster = snapshot.Header?.ClusterId,
        stateMachine = snapshot.Header?.StateMachine,
        index = snapshot.Header?.LastIncludedIndex.Value,
        term = snapshot.Header?.LastIncludedTerm.Value,
        members = snapshot.Header?.Configuration.Members.Select(member => member.Value),
        digest = snapshot.Digest,
        error = snapshot.Error,
    };

    private static object ToJson(RegionInspection inspection, string? brokenWrite) => new
    {
        path = inspection.Directory,
        region = inspection.Region,
        node = inspection.Node,
        journalFile = inspection.Facts as SqliteFacts,
        journalLog = inspection.Facts as FileJournalFacts,
        groups = inspection.Replicas.Select(replica => new { group = replica.Key, replica = ToJson(replica.Value) }),
        brokenWrite,
        errors = inspection.Problems,
    };

    private static object ToJson(InspectedDirectory inspection, string? brokenWrite = null) => new
    {
        path = inspection.Path,
        server = inspection.Identity.Server,
        cluster = inspection.Identity.Cluster,
        incarnation = inspection.Journal.Owner?.Incarnation,
        journalFile = inspection.Journal.Facts as SqliteFacts,
        journalLog = inspection.Journal.Facts as FileJournalFacts,
        records = inspection.Journal.Records,
        firstRecord = inspection.Journal.FirstRecord,
        lastRecord = inspection.Journal.LastRecord,
        trimmedUpTo = inspection.Journal.Owner?.TrimmedUpTo,
        term = inspection.Journal.State.CurrentTerm.Value,
        votedFor = inspection.Journal.State.VotedFor?.Value,
        firstEntry = inspection.Journal.State.LastIncludedIndex.Value + 1,
        lastEntry = inspection.Journal.State.LastIndex.Value,
        members = inspection.Journal.Configuration?.Members.Select(member => member.Value),
        snapshots = inspection.Snapshots.Select(ToJson),
        brokenWrite,
        errors = inspection.Errors,
    };
}
