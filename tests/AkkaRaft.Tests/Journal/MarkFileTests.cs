using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Data;
using AkkaRaft.FileSystem;
using AkkaRaft.Testing;

namespace AkkaRaft.Tests.Journal;

/// <summary>A mark keeps its id for as long as no write to it can have been lost.</summary>
public sealed class MarkFileTests : IDisposable
{
    private const long Boot = 1;
    private const long NextBoot = 3;

    private readonly TemporaryFolder _folder = new();
    private long _ids;

    private string FilePath => Path.Combine(_folder.Path, MarkFile.Name);

    [Theory]
    [InlineData(true, Boot, true)]
    [InlineData(true, NextBoot, true)]
    [InlineData(false, Boot, true)]
    [InlineData(false, NextBoot, false)]
    public void Only_a_boot_without_a_graceful_shutdown_gives_the_mark_a_new_id(bool isGraceful, long boot, bool keepsId)
    {
        var stored = Run(Boot, isGraceful, applied: 7);

        var found = Run(boot, isGraceful: true);

        Assert.Equal(new LogIndex(7), found.Applied);
        Assert.Equal(keepsId, found.Id == stored.Id);
    }

    [Fact]
    public void A_graceful_shutdown_does_not_vouch_for_the_run_after_it()
    {
        var first = Run(Boot, isGraceful: true, applied: 7);
        Run(Boot, isGraceful: false, applied: 9);

        Assert.NotEqual(first.Id, Run(NextBoot, isGraceful: true).Id);
    }

    [Fact]
    public void The_mark_of_other_data_is_not_taken_over()
    {
        var stored = Run(Boot, isGraceful: true, applied: 7);

        var found = Run(Boot, isGraceful: true, incarnation: 6);

        Assert.Equal(LogIndex.Zero, found.Applied);
        Assert.NotEqual(stored.Id, found.Id);
    }

    /// <summary>Regression: as leader of a new history, such a server announced entries as applied that no server had tried.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_server_whose_first_entries_were_never_synced_begins_a_new_mark(bool isSameProcess)
    {
        using var file = new MarkFile(_folder.Path, Boot);
        var slot = new MarkSlot(() => file);
        var stored = slot.Open(incarnation: 5, "stream", NewId) with { Applied = new LogIndex(7) };
        slot.Store(stored);

        var restarted = isSameProcess ? slot : new MarkSlot(() => file);
        var found = restarted.Open(incarnation: 5, "stream", NewId, hasLog: false);

        Assert.Equal(LogIndex.Zero, found.Applied);
        Assert.NotEqual(stored.Id, found.Id);
        Assert.Equal(found, new MarkSlot(() => file).Open(incarnation: 5, "stream", NewId));
    }

    [Fact]
    public void Any_damage_leaves_the_mark_as_it_was_or_gives_it_a_new_id()
    {
        var stored = Run(Boot, isGraceful: false, applied: 7);
        var healthy = File.ReadAllBytes(FilePath);
        for (var position = 0; position < healthy.Length; position++)
        {
            var damaged = healthy.ToArray();
            damaged[position] ^= 0x10;
            File.WriteAllBytes(FilePath, damaged);

            var found = Run(Boot, isGraceful: false);

            Assert.True(found == stored || (found.Id != stored.Id && found.Applied.Value is 0 or 7), $"byte {position}: {found}");
        }
    }

    [Fact]
    public void A_file_that_cannot_be_written_is_deleted_and_the_server_goes_on_without_it()
    {
        if (!OperatingSystem.IsLinux())
        {
            return;
        }

        File.CreateSymbolicLink(FilePath, "/dev/full");
        using var file = new MarkFile(_folder.Path, Boot);
        var slot = new MarkSlot(() => file);

        slot.Store(slot.Open(incarnation: 5, "stream", NewId) with { Applied = new LogIndex(7) });

        Assert.Equal(new LogIndex(7), slot.Current.Applied);
        Assert.Empty(Directory.GetFileSystemEntries(_folder.Path));
    }

    [Fact]
    public void A_file_that_cannot_be_synced_is_deleted_so_that_no_later_run_trusts_it()
    {
        if (!OperatingSystem.IsLinux())
        {
            return;
        }

        // This device accepts writes, and refuses syncs.
        File.CreateSymbolicLink(FilePath, "/dev/null");

        var failure = Assert.Throws<IOException>(() => new MarkFile(_folder.Path, Boot));

        Assert.Contains($"{FilePath} cannot be synced to disk", failure.Message);
        Assert.Empty(Directory.GetFileSystemEntries(_folder.Path));
    }

    [Fact]
    public void Each_server_has_its_own_slot()
    {
        using var file = new MarkFile(_folder.Path, MarkFile.CurrentBoot());
        int[] used = [0, 1, 1000];
        foreach (var slot in used)
        {
            var mark = new MarkSlot(() => file, slot);
            mark.Store(mark.Open(incarnation: 5, "stream", NewId) with { Applied = new LogIndex(slot + 1) });
        }

        Assert.Equal([1, 2, 1001, 0], used.Append(2).Select(AppliedIn));

        long AppliedIn(int slot) => new MarkSlot(() => file, slot).Open(incarnation: 5, "stream", NewId).Applied.Value;
    }

    [Fact]
    public void A_mark_of_another_format_is_refused_and_left_as_it_is()
    {
        using var file = new MarkFile(_folder.Path, Boot);
        long[] newer = [2, 0, 0, 0, 0, 0, 0];
        file.Write(slot: 0, newer);

        Assert.Throws<RaftJournalException>(() => new MarkSlot(() => file).Open(incarnation: 5, "stream", NewId));

        Assert.Equal(newer, file.Read(slot: 0, newer.Length));
    }

    public void Dispose() => _folder.Dispose();

    private long NewId() => _ids += 256;

    /// <summary>Returns the mark at the end of one run of a server.</summary>
    private AppliedMark Run(long boot, bool isGraceful, long? applied = null, long incarnation = 5)
    {
        var file = new MarkFile(_folder.Path, boot);
        var slot = new MarkSlot(() => file);
        var mark = slot.Open(incarnation, "stream", NewId);
        if (applied is { } index)
        {
            slot.Store(mark with { Applied = new LogIndex(index) });
        }

        var whileRunning = ReadShared();
        file.Dispose();
        if (!isGraceful)
        {
            File.WriteAllBytes(FilePath, whileRunning);
        }

        return slot.Current;
    }

    private byte[] ReadShared()
    {
        using var file = new FileStream(FilePath, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
        var bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        return bytes;
    }
}
