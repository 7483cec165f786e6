using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Tables;

namespace AkkaRaft.Data;

/// <summary>The first section of a snapshot file: whose state it is, and as of which entry.</summary>
internal sealed record SnapshotHeader(
    string ClusterId, LogIndex LastIncludedIndex, Term LastIncludedTerm, ClusterConfiguration Configuration)
{
    public int StateMachineVersion { get; init; } = 1;

    /// <summary>The state machine's name (see <see cref="IStateMachine.StateMachineName"/>), or empty if it is unknown.</summary>
    public string StateMachine { get; init; } = "";

    /// <summary>Whether a restore wrote this file.</summary>
    /// <remarks>A cluster's own snapshots are not checked by name, so that a class can be renamed.</remarks>
    public bool IsRestored { get; init; }

    /// <summary>The clock of an <see cref="ITimedStateMachine"/>.</summary>
    public TimeSpan StateMachineTime { get; init; }

    /// <summary>The entries that were skipped, if the entry that decides so comes after the snapshot.</summary>
    public IReadOnlyList<LogIndex> Skipped { get; init; } = [];

    /// <summary>The highest entry whose decision the snapshot includes.</summary>
    public LogIndex LastDecided { get; init; }

    /// <summary>The last entry whose timer was skipped, or 0.</summary>
    public LogIndex LastFailedTimer { get; init; }

    /// <summary>The no-op of the leader of the last included term.</summary>
    public NoOp Leader { get; init; } = NoOp.Instance;

    /// <summary>The default values that the state, the rows and the commands so far have left out, or null.</summary>
    public string? Defaults { get; init; }

    /// <summary>The time, timers and events. The timers and events follow the header in blocks of their own.</summary>
    public ContextCapture Context { get; init; } = ContextCapture.Empty;

    /// <summary>What the tables hold. The rows follow the sessions in blocks of their own, unless they are in linked files.</summary>
    public RowTotals Rows { get; init; }

    /// <summary>The engine's files, in the folder next to this file. Empty in a plain snapshot, and in each backup.</summary>
    public IReadOnlyList<LinkedFile> LinkedFiles { get; init; } = [];

    public long LinkedBytes => LinkedFiles.Sum(file => file.SizeBytes);

    public bool HasContextBlocks => Context.Timers.Count > 0 || Context.Events is not { Next: 1, Handlers.Count: 0 };

    /// <summary>Returns why a state machine must not take this state from a backup, or null.</summary>
    public string? WhyNotFor(string stateMachine)
    {
        if (StateMachine.Length == 0 || StateMachine == stateMachine)
        {
            return null;
        }

        return $"it holds the state of {StateMachine}, and this server runs {stateMachine}. If the class was only renamed, return"
            + $" \"{StateMachine}\" from its {nameof(IStateMachine.StateMachineName)}";
    }
}

/// <summary>The kinds of block in a snapshot file. Do not change the values: they are stored on disk.</summary>
internal enum SnapshotBlock : byte
{
    Header = 1,
    Sessions = 2,
    State = 3,
    End = 4,
    Context = 5,
    Rows = 6,
}

/// <summary>The constants of the snapshot file format, which <c>snapshot.proto</c> describes.</summary>
internal static class SnapshotLayout
{
    public const int FormatVersion = 3;
    public const int MaxContentBytes = 64 * 1024;
    public const int BlockHeadBytes = 1 + sizeof(int);
    public const int ChecksumBytes = sizeof(uint);
    public const int FileHeadBytes = 8 + sizeof(int);

    public static ReadOnlySpan<byte> Magic => "AKRFSNAP"u8;

    /// <summary>The padding size for a backup saved by etcdctl: zeros up to a multiple of 512 bytes, followed by a SHA-256.</summary>
    public static int PaddingAfter(long sizeBytes) => (int)(-sizeBytes & 511);
}
