using Akka.Configuration;
using AkkaRaft.Diagnostics;
using AkkaRaft.FileSystem;
using AkkaRaft.Journal;
using static System.IO.Path;

namespace AkkaRaft.Data;

/// <summary>
/// The folder with the durable state of a server or of a region's node. The program, a host and a region all open it here. It stays locked
/// from the first check until it is disposed, so only its owner ever renames its files.
/// </summary>
internal sealed class DataDirectory : IDisposable
{
    private readonly FileStream _lock;
    private readonly FileInUse _lockInUse;
    private readonly Action<string> _warn;

    /// <summary>
    /// Held while the directory's files are checked or changed. A check or a repair may be running when the owner stops, and must end
    /// before the directory is unlocked.
    /// </summary>
    private readonly Lock _gate = new();
    private bool _isDisposed;

    private DataDirectory(string path, RaftJournal journal, DirectoryIdentity owner, FileStream held, Action<string> warn)
    {
        Path = path;
        Journal = journal;
        Owner = owner;
        _lock = held;
        _lockInUse = new FileInUse(held.Name);
        _warn = warn;
        Cut = new CutMark(this);
        Promises = new PromiseFile(this);
    }

    public string Path { get; }

    public RaftJournal Journal { get; }

    public DirectoryIdentity Owner { get; }

    public CutMark Cut { get; }

    public PromiseFile Promises { get; }

    /// <summary>Whether a server has run here. This is true after a repair, even if the server has not received the data yet.</summary>
    public bool IsUsed => WasRepaired || HasIdentity;

    /// <summary>
    /// Whether a repair has left files here. The directory's owner then belongs to a cluster that exists, and must not begin another.
    /// </summary>
    public bool WasRepaired => Directory.GetFiles(Path, $"{DirectoryIdentity.FileName}{IJournalFiles.SetAsideMark}*").Length > 0;

    /// <summary>Whether the journal has had a record since the last repair.</summary>
    public bool HasIdentity => DirectoryIdentity.ExistsIn(Path);

    /// <inheritdoc cref="DirectoryIdentity.History" />
    public long History => IdentityIn(Path)?.History ?? 0;

    /// <summary>Creates the directory if necessary, locks it, and checks whose it is.</summary>
    /// <param name="path">The directory.</param>
    /// <param name="journal">The journal that the settings select.</param>
    /// <param name="owner">Who wants to use it.</param>
    /// <param name="warn">Tells the operator what happens.</param>
    /// <exception cref="RaftJournalException">The directory is in use, cannot be written, or has another format.</exception>
    /// <exception cref="RaftConfigurationException">The directory has another owner, is banned, or overlaps another.</exception>
    public static DataDirectory Lock(string path, RaftJournal journal, DirectoryIdentity owner, Action<string> warn)
    {
        RaftJson.RequireReflection();
        path = GetFullPath(path);

        // This check comes before the lock is written, so that the directory stays untouched for the version that can read it.
        if (IdentityIn(path) is { } former && former.IsSameOwner(owner)
            && StateFormats.WhyRefused(former.StateFormat, owner.StateFormat) is { } why)
        {
            throw new RaftJournalException($"The data directory {path} {why}.");
        }

        if (Writing(path, () => NestedDirectories.WhyNested(WithoutLinks(path), owner)) is { } nesting)
        {
            throw Refusal(path, $"{nesting}. Stop their servers, move the inner directory next to the outer one, and change its setting");
        }

        var held = Writing(path, () => DirectoryLock.Take(path));
        try
        {
            RequireOwner(path, owner);
            if (DirectoryBan.Of(path) is { } ban)
            {
                throw ban;
            }

            var directory = Writing(path, () => new DataDirectory(path, journal, owner, held, warn));
            NestedDirectories.Locked[directory] = WithoutLinks(path);
            return directory;
        }
        catch
        {
            held.Dispose();
            throw;
        }
    }

    /// <summary>The places of AkkaRaft's journals in this directory, each with the advice that selects it.</summary>
    public IReadOnlyList<OtherJournal> KnownJournals(string forSqlite, string forFileJournal) =>
    [
        new(Combine(Path, "raft.db"), forSqlite),
        new(Combine(Path, "file-journal", FileNames.Of(Owner.Server)), forFileJournal),
    ];

    /// <summary>Checks the journal, or creates it. A failure leaves the directory locked, for a repair or a retry.</summary>
    /// <exception cref="RaftConfigurationException">The owner has a journal of another kind, or another process has this one.</exception>
    /// <exception cref="DataDamagedException">The journal has lost records.</exception>
    /// <exception cref="RaftJournalException">The journal cannot be used.</exception>
    public void OpenJournal()
    {
        using var scope = _gate.EnterScope();
        RequireLocked();
        RefuseOtherJournal();
        RequireJournal();
        Journal.LastConfirmed = 0;
        Journal.Open(this);
        if (Writing(Path, () => Journal.Files?.FindBrokenWrite(Owner.Server)) is { } broken)
        {
            Writing(Path, () => Cut.Set(broken));
        }

        // Nothing may be acknowledged while a power cut could still take the new files out of their folders.
        Writing(Path, () => DiskSync.SyncDirectoryAndParent(Path));
        if (PrivateFiles.RestrictDataDirectory(Path) is { } warning)
        {
            _warn(warning);
        }
    }

    /// <summary>Checks the end of each replay. With a shorter journal, the owner would forget its votes and entries.</summary>
    /// <exception cref="DataDamagedException">The journal has lost records.</exception>
    public void OnReplayed(long lastRecord)
    {
        if (lastRecord == 0 && HasIdentity)
        {
            throw new DataDamagedException(
                $"The journal has no records of '{Owner.Server}', but the data directory {Path} is not new."
                + " Check that the settings still select the same database.");
        }

        if (lastRecord < Journal.LastConfirmed)
        {
            throw new DataDamagedException(
                $"The journal ends at record {lastRecord}, but records up to {Journal.LastConfirmed} were written.");
        }

        OnWritten(lastRecord);
    }

    public void OnWritten(long record) => Journal.LastConfirmed = record;

    /// <summary>
    /// Throws if the directory was deleted, moved or replaced. Call this before a write of the journal is acknowledged. Even a journal in a
    /// database server needs the snapshots here. The check takes no lock, so it never waits for the disk.
    /// </summary>
    /// <exception cref="FileGoneException">The path no longer names the directory that was locked.</exception>
    public void RequireInPlace() => _lockInUse.RequireInPlace();

    /// <summary>
    /// Writes the file that names the owner. Call this once the journal has its first record: from then on, a missing journal is damage.
    /// Until then, the operator can still correct a name, or ask for a restore.
    /// </summary>
    /// <exception cref="RaftJournalException">The file cannot be written.</exception>
    public void WriteIdentity()
    {
        if (!HasIdentity)
        {
            Writing(Path, () => Owner.Write(Path));
        }
    }

    /// <summary>
    /// Adds the history to the identity, and raises its format. A failure is only logged, because a node with a full disk must still start.
    /// An older build then refuses the journal's records instead of the directory.
    /// </summary>
    public void UpdateIdentity(long history, int format)
    {
        using var scope = _gate.EnterScope();
        try
        {
            if (!_isDisposed && IdentityIn(Path) is { } stored && (stored.History != history || stored.Format < format))
            {
                Writing(Path, () => (stored with { History = history, Format = Math.Max(stored.Format, format) }).Write(Path));
            }
        }
        catch (RaftJournalException failure)
        {
            Warn($"{DirectoryIdentity.FileName} cannot be updated. The next start tries again. {failure.Message}");
        }
    }

    /// <summary>
    /// Lets the journal free disk space, and returns the current problems. It runs each second in the background, before the free space is
    /// measured.
    /// </summary>
    public IReadOnlyList<ServerProblem> Maintain() =>
        Journal.Files?.Maintain() is { } why ? [new ServerProblem(ProblemKind.JournalHoldsSpace, FailureText.Shortened(why))] : [];

    /// <summary>Changes files from a background thread, which must not write after the directory has changed hands.</summary>
    /// <exception cref="ObjectDisposedException">The directory is no longer locked.</exception>
    /// <exception cref="FileGoneException">The directory is gone.</exception>
    public void WhileLocked(Action change)
    {
        using var scope = _gate.EnterScope();
        RequireLocked();
        change();
    }

    /// <summary>
    /// Changes a file whose former content is still safe. The next run makes up for a change that comes too late, or that fails. So a
    /// failure is only logged.
    /// </summary>
    /// <returns>Whether the change has succeeded.</returns>
    public bool TryChange(string file, Action change, bool warns = true)
    {
        using var scope = _gate.EnterScope();
        try
        {
            if (!_isDisposed)
            {
                RequireInPlace();
                change();
            }

            return !_isDisposed;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            if (warns && failure is not FileGoneException)
            {
                Warn($"the file '{file}' cannot be updated. {failure.Message}");
            }

            return false;
        }
    }

    /// <summary>Tells the operator what happens, after the owner's name.</summary>
    public void Warn(string text) => _warn($"{(Owner.IsRegion ? Owner.Cluster : Owner.Server)}: {text}");

    /// <summary>Renames the identity, the given files and the journal, and opens a new journal. The plugin must be idle.</summary>
    /// <exception cref="RaftJournalException">A file cannot be renamed.</exception>
    public void SetAside(IEnumerable<string> otherFiles, DateTimeOffset now)
    {
        using var scope = _gate.EnterScope();
        RequireLocked();
        Journal.Files?.ClosePool();
        string[] candidates = [Combine(Path, DirectoryIdentity.FileName), .. otherFiles, .. OwnJournal()];
        var suffix = $"{IJournalFiles.SetAsideMark}{now.UtcDateTime:yyyyMMdd-HHmmss}";
        foreach (var path in candidates.Where(Exists).Select(Normalized))
        {
            try
            {
                DiskSync.Rename(path, path + suffix);

                // The files may be in several directories. A power cut must not keep a later rename and undo this one.
                DiskSync.SyncDirectory(DiskSync.ParentOf(path));
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
            {
                throw new RaftJournalException($"{path} cannot be renamed to {path}{suffix}: {failure.Message}", failure);
            }

            Warn($"renamed {path} to {GetFileName(path)}{suffix}. Keep it until this node votes again.");
        }

        // A replay of the stopped server may have opened another connection to the old file meanwhile.
        Journal.Files?.ClosePool();
        OpenJournal();
    }

    /// <summary>Throws if the application keeps its own data in the journal's files. No other node has a copy of that data.</summary>
    public void RefuseShared(Config config) => Journal.Files?.RefuseShared(Owner.Server, Journal.Plugin, config);

    public void Dispose()
    {
        using var scope = _gate.EnterScope();
        Promises.Save();
        _isDisposed = true;
        NestedDirectories.Locked.TryRemove(this, out _);
        using (_lock)
        {
            // A later owner in this process would get a pooled connection to the old files, even if they have been moved.
            Journal.Files?.ClosePool();
        }
    }

    private static DirectoryIdentity? IdentityIn(string path) => DirectoryIdentity.ExistsIn(path) ? DirectoryIdentity.Read(path) : null;

    private static void RequireOwner(string path, DirectoryIdentity owner)
    {
        if (IdentityIn(path) is { } former && !former.IsSameOwner(owner))
        {
            var advice = former.IsRegion || owner.IsRegion
                ? "Give each region and each server a directory of its own"
                : "Set akka-raft.server-id and akka-raft.cluster-id to match the directory, or choose another one";
            throw Refusal(path, $"it belongs to {former.Name}, not to {owner.Name}. {advice}");
        }
    }

    private static RaftConfigurationException Refusal(string path, string why) => new("The data directory", $"'{path}'", why);

    private static string Normalized(string path) => TrimEndingDirectorySeparator(GetFullPath(path));

    /// <summary>Resolves the symbolic links in a path. The settings may reach one journal by two paths.</summary>
    private static string WithoutLinks(string path)
    {
        path = Normalized(path);
        if (GetDirectoryName(path) is not { } parent)
        {
            return path;
        }

        var entry = new FileInfo(Combine(WithoutLinks(parent), GetFileName(path)));
        return entry.LinkTarget is null ? entry.FullName : WithoutLinks(entry.ResolveLinkTarget(returnFinalTarget: true)!.FullName);
    }

    private static void Writing(string path, Action write) => Writing(path, () =>
    {
        write();
        return true;
    });

    private static T Writing<T>(string path, Func<T> write)
    {
        try
        {
            return write();
        }
        catch (IOException conflict) when (DirectoryLock.IsConflict(conflict))
        {
            throw new RaftJournalException(
                $"The data directory {path} is in use by another process or server. Stop that one, or choose another directory.", conflict);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            throw new RaftJournalException(
                $"The data directory {path} cannot be {(Directory.Exists(path) ? "written" : "created")}: {failure.Message}", failure);
        }
    }

    /// <summary>
    /// Throws unless this object still holds the lock on the directory. Another directory at the same path is not locked, and may have
    /// another owner.
    /// </summary>
    private void RequireLocked()
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        RequireInPlace();
    }

    /// <summary>
    /// Where the owner could have a journal from before a change of the settings. A journal of the user's may use any name for its files.
    /// </summary>
    private IReadOnlyList<OtherJournal> OtherJournals() =>
        Journal.FindOthers?.Invoke(this) ?? (Journal.Files is null ? [] : KnownJournals("Call UseSqlite", "Call UseFileJournal"));

    private IEnumerable<string> OwnJournal() => Journal.Files?.PathsOf(Owner.Server) ?? [];

    /// <summary>
    /// Throws if the owner has data in a journal that the settings do not select. Otherwise the missing journal would count as damage, and
    /// a repair would leave the other journal as an older copy.
    /// </summary>
    private void RefuseOtherJournal()
    {
        var own = OwnJournal().Select(WithoutLinks).ToHashSet(FileNames.PathComparer);
        if (OtherJournals().FirstOrDefault(other => other.HasData && !own.Contains(WithoutLinks(other.Path))) is { } found)
        {
            var advice = Journal.Files is { } files && files.Exists(Owner.Server)
                ? $"{files.Location} has data too. Select the one that was written last, and move the other away"
                : found.HowToSelect;
            throw Refusal(
                Path,
                $"its journal is {found.Path}, and the settings select another one. The server would forget its votes and entries."
                + $" {advice}. To switch journals, give one node at a time an empty data directory, while a majority of the"
                + " others runs. If the other members have the same error, keep the files of all of them");
        }
    }

    /// <summary>Throws if a used directory lacks its journal. A deleted journal would otherwise look like a new one.</summary>
    private void RequireJournal()
    {
        if (Journal.Files is not { } files || files.Exists(Owner.Server) || !HasIdentity)
        {
            return;
        }

        // The settings may point at the journal of another server. That is no damage, so it must not cause a repair.
        if (files.OtherOwner(Owner.Server) is { } other)
        {
            throw new RaftJournalException(
                $"The journal {files.Location} belongs to the server '{other}', not to '{Owner.Server}'. Check the journal's directory.");
        }

        throw new DataDamagedException(
            $"The journal {files.Location} is missing or empty, but the data directory is not new. If you have changed the journal's plugin"
            + " or its location, change it back.");
    }
}

/// <summary>A file or folder that may hold a journal, and what the user does to select that journal.</summary>
internal sealed record OtherJournal(string Path, string HowToSelect)
{
    /// <summary>Whether the folder has a segment of a file journal, or the file is not empty.</summary>
    public bool HasData => Directory.Exists(Path) ? Directory.EnumerateFiles(Path, "*.segment").Any() : JournalCopy.SizeOf(Path) > 0;
}
