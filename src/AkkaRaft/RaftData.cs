using System.Runtime.CompilerServices;
using AkkaRaft.Core;
using AkkaRaft.Data;
using AkkaRaft.FileSystem;

namespace AkkaRaft;

/// <summary>Verifies backups and data directories without changing them, like <c>akkaraft inspect</c>.</summary>
public static class RaftData
{
    /// <summary>Reads a whole backup or snapshot file. A file that is missing or damaged is reported in <c>Error</c>.</summary>
    /// <param name="file">The path of the file.</param>
    /// <param name="stateMachine">
    /// An empty state machine. It receives the state, which proves that it can read it. If null, only the checksums are verified.
    /// </param>
    public static SnapshotReport InspectBackup(string file, ISnapshotStateMachine? stateMachine = null)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(file);
        return ReportOf(InspectedSnapshot.Read(Path.GetFullPath(file), MachineFor, progress: null));

        ISnapshotStateMachine? MachineFor(SnapshotHeader header) =>
            stateMachine is not null && header.WhyNotFor(stateMachine.StateMachineName) is { } why
                ? throw new InvalidDataException(why)
                : stateMachine;
    }

    /// <summary>
    /// Replays a server's journal and verifies its snapshots. A journal in files is first copied to the folder for temporary files. A
    /// stopped server cannot start until this returns.
    /// </summary>
    /// <param name="server">Where the data is, such as <c>new RaftServerOptions().UseSqlite("data/a")</c>.</param>
    /// <exception cref="ArgumentException"><paramref name="server"/> selects no journal.</exception>
    /// <exception cref="RaftJournalException">No server has run in the directory, or its journal cannot be opened.</exception>
    public static async Task<DataReport> InspectAsync(RaftServerOptions server)
    {
        RequireJournal(server);
        var path = server.DataDirectory!;
        using var held = DirectoryLock.TryHold(path, out var obstacle);
        var found = await InspectedDirectory.OfAsync(server.Journal!, path, server.SnapshotDirectory, isInUse: obstacle is not null)
            .ConfigureAwait(false);
        return ReportOf(found);
    }

    internal static DataReport ReportOf(InspectedDirectory found)
    {
        var state = found.Journal.State;
        return new DataReport
        {
            ClusterId = found.Identity.Cluster,
            Server = new ServerId(found.Identity.Server),
            LastLogIndex = state.LastIndex,
            LastLogTerm = state.Entries.Count > 0 ? state.Entries[^1].Term : state.Snapshot?.LastIncludedTerm ?? Term.Zero,
            Members = [.. found.Journal.Configuration?.Members ?? []],
            Snapshots = [.. found.Snapshots.Select(ReportOf)],
            Errors = found.Errors,
        };
    }

    internal static void RequireJournal(RaftServerOptions options, [CallerArgumentExpression(nameof(options))] string name = "")
    {
        ArgumentNullException.ThrowIfNull(options, name);
        if (options.Journal is null)
        {
            throw new ArgumentException(
                "The options select no journal. Call UseSqlite, UseFileJournal, UsePostgreSql or UseJournal.", name);
        }
    }

    private static SnapshotReport ReportOf(InspectedSnapshot file) => new()
    {
        Path = file.Path,
        SizeBytes = file.SizeBytes,
        Checksum = file.Sha256,
        ClusterId = file.Header?.ClusterId ?? "",
        StateMachine = file.Header?.StateMachine ?? "",
        Index = file.Header?.LastIncludedIndex ?? LogIndex.Zero,
        Term = file.Header?.LastIncludedTerm ?? Term.Zero,
        Rows = file.Header?.Rows.Count ?? 0,
        Error = file.Error,
    };
}
