using System.Diagnostics;

namespace AkkaRaft.Diagnostics;

/// <summary>
/// Points where a test can kill the process, in builds that define <c>CRASH_POINTS</c> (Debug does).
/// <c>AKKARAFT_CRASH_AT=after-persist:17</c> kills it the 17th time it reaches that point; <c>any:17</c> counts all points.
/// </summary>
internal static class CrashPoint
{
    public const string BeforePersist = "before-persist";
    public const string AfterPersist = "after-persist";
    public const string BeforeSend = "before-send";
    public const string AfterSend = "after-send";
    public const string BeforeApply = "before-apply";
    public const string AfterApply = "after-apply";
    public const string AfterAnswer = "after-answer";
    public const string BeforeWrite = "before-write";
    public const string AfterWrite = "after-write";
    public const string AfterRename = "after-rename";
    public const string BeforeSnapshotWrite = "before-snapshot-write";
    public const string InSnapshotWrite = "in-snapshot-write";
    public const string AfterSnapshotWrite = "after-snapshot-write";
    public const string BeforeSnapshotRename = "before-snapshot-rename";
    public const string AfterSnapshotRename = "after-snapshot-rename";
    public const string AfterSnapshotSync = "after-snapshot-sync";
    public const string AfterRowsSave = "after-rows-save";
    public const string BeforeRowsRename = "before-rows-rename";
    public const string AfterRowsRename = "after-rows-rename";
    public const string BeforeSnapshotDelete = "before-snapshot-delete";
    public const string AfterSnapshotDelete = "after-snapshot-delete";
    public const string BeforeJournalTrim = "before-journal-trim";
    public const string AfterJournalTrim = "after-journal-trim";
    public const string BeforeRestore = "before-restore";
    public const string AfterRestore = "after-restore";

#if CRASH_POINTS
    private static readonly string[]? Requested = Environment.GetEnvironmentVariable("AKKARAFT_CRASH_AT")?.Split(':');
    private static long _passed;
#endif

    [Conditional("CRASH_POINTS")]
    public static void Reached(string point)
    {
#if CRASH_POINTS
        if (Requested is [var name, var count] && (name == "any" || name == point) && $"{Interlocked.Increment(ref _passed)}" == count)
        {
            Process.GetCurrentProcess().Kill();
        }
#endif
    }
}
