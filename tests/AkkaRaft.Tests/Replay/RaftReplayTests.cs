using System.Security.Cryptography;
using AkkaRaft.KeyValue;
using AkkaRaft.Testing;

namespace AkkaRaft.Tests.Replay;

/// <summary>Opens the files of a real host.</summary>
[Trait("Lane", "ci")]
public sealed class RaftReplayTests(RecordedBilling recorded) : IClassFixture<RecordedBilling>
{
    private string Backups => recorded.Host.Backups;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_steps_have_what_the_client_was_told_and_the_state_after_each(bool isOfDataDirectory)
    {
        await using var replay = isOfDataDirectory
            ? await RaftReplay.OpenAsync(new RaftServerOptions().UseFileJournal(recorded.Copy), () => new Billing())
            : await OpenAsync(Backups);

        var steps = replay.Steps().Select(step => (Step: step, Ann: replay.Query(new Debt("ann")))).ToList();

        Assert.Equal(
            [new Charge("ann", 10), new Charge("bob", 20, true), new Remind("bob"), new Charge("ann", -1), new Charge("ann", 500),
                new Charge("ann", 1)],
            steps.Select(each => each.Step.Command).Cast<BillingCommand>());
        Assert.Equal([10, 10, 10, 10, 510, 511], steps.Select(each => each.Ann));
        var charges = steps.Select(each => each.Step).Where(step => step is { Command: Charge, Error: null }).ToList();
        Assert.Equal(recorded.Charges, charges.Select(step => new Committed<int>(step.Index, (int)step.Result!)));
        Assert.Equal(new Charged("ann", 500), Assert.Single(charges[2].Events<BillingEvent>()).Event);
        Assert.Equal(charges[2].Time, charges[2].Events<Charged>()[0].Time);
        Assert.Equal(("reminder", "reminded bob"), (steps[2].Step.Timer, steps[2].Step.Result));
        Assert.Contains(nameof(ArgumentOutOfRangeException), steps[3].Step.Error);
        Assert.Empty(steps[3].Step.Events<BillingEvent>());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task It_moves_back_and_forth_and_enumerates_a_table(bool isOnDisk)
    {
        var options = isOnDisk ? new RaftServerOptions().UseStateOnDisk() : null;
        await using var replay = await RaftReplay.OpenAsync(Backups, () => new Billing(), options);

        replay.MoveTo(replay.LastIndex);
        Assert.Equal([new("ann", 511), new("bob", 20)], replay.Rows(Billing.Debts));
        replay.MoveTo(recorded.Charges[0].Index);
        Assert.Equal([new("ann", 10)], replay.Rows(Billing.Debts));
        replay.MoveTo(recorded.Charges[2].Index);
        Assert.Equal((510, 3), (replay.Query(new Debt("ann")), replay.Query(new CountCharges())));
    }

    [Fact]
    public async Task A_time_includes_the_command_of_that_moment_and_no_later_one()
    {
        await using var replay = await OpenAsync(Backups);
        var times = replay.Steps().Where(step => step.Command is Charge { Amount: > 0 }).Select(step => step.Time).ToList();

        replay.MoveTo(times[2].AddTicks(-1));
        Assert.Equal(10, replay.Query(new Debt("ann")));
        replay.MoveTo(times[2].ToOffset(TimeSpan.FromHours(5)));
        Assert.Equal((510, times[2]), (replay.Query(new Debt("ann")), replay.Time));
        replay.MoveTo(times[^1]);
        Assert.Equal(511, replay.Query(new Debt("ann")));
    }

    [Fact]
    public async Task A_point_outside_the_files_is_refused_and_leaves_no_state_to_misread()
    {
        await using var replay = await OpenAsync(Backups);

        Assert.Contains("does not reach back", Refusal(() => replay.MoveTo(DateTimeOffset.UtcNow.AddYears(-1))));
        Assert.Contains($"use the index {replay.LastIndex}", Refusal(() => replay.MoveTo(DateTimeOffset.UtcNow.AddDays(1))));
        Assert.Contains($"to {replay.LastIndex}, not to", Refusal(() => replay.MoveTo(replay.LastIndex.Next)));
        Assert.Throws<InvalidOperationException>(() => replay.Query(new CountCharges()));
        replay.MoveTo(replay.LastIndex);
        Assert.Equal(4, replay.Query(new CountCharges()));
    }

    [Fact]
    public async Task The_same_rules_reproduce_the_digests_and_a_changed_rule_is_named()
    {
        await using var same = await OpenAsync(Backups);
        await using var changed = await RaftReplay.OpenAsync(Backups, () => new Billing(feeAbove100: 1));

        var verified = same.Verify();
        var failure = Assert.Throws<ReplayFailedException>(() => changed.Verify());

        Assert.True(verified > recorded.Charges[^1].Index);
        Assert.InRange(failure.Index.Value, recorded.Charges[2].Index.Value, verified.Value);
        Assert.Contains($"digest that was recorded for entry {failure.Index}", failure.Message);
    }

    [Fact]
    public async Task A_build_that_throws_where_the_cluster_has_succeeded_is_named_with_its_exception()
    {
        await using var replay = await RaftReplay.OpenAsync(Backups, () => new Billing(refusesBob: true));

        var failure = Assert.Throws<ReplayFailedException>(() => replay.Verify());

        Assert.Equal((recorded.Charges[1].Index, "Not Bob."), (failure.Index, failure.InnerException?.Message));
    }

    [Fact]
    public async Task A_backup_alone_can_be_read_but_verifies_nothing()
    {
        using var folder = new TemporaryFolder();
        var alone = Path.Combine(folder.Path, "copy of it");
        File.Copy(recorded.Backup, alone);
        await using var replay = await OpenAsync(alone);

        Assert.Equal(recorded.BackupIndex, replay.Index);
        Assert.Equal([new("ann", 10), new("bob", 20)], replay.Rows(Billing.Debts));
        Assert.Contains("Nothing was verified", Refusal(() => replay.Verify()));
    }

    [Fact]
    public async Task A_mistyped_table_is_refused_and_an_empty_one_is_not()
    {
        await using var replay = await OpenAsync(Backups);

        Assert.Empty(replay.Rows(new Table<string, int>("debts")));
        var refusal = Assert.Throws<ArgumentException>(() => replay.Rows(new Table<string, int>("depts")).Any());
        Assert.Contains("The tables are debts", refusal.Message);
    }

    [Fact]
    public async Task A_file_that_expires_during_a_replay_is_named_with_the_way_out()
    {
        using var folder = new TemporaryFolder();
        Folders.Copy(Backups, folder.Path);
        await using var replay = await OpenAsync(folder.Path);

        Array.ForEach(Directory.GetFiles(folder.Path), File.Delete);

        Assert.Contains("Open the replay again", Refusal(() => replay.MoveTo(replay.LastIndex)));
    }

    [Fact]
    public async Task Rows_cannot_be_read_across_a_move()
    {
        await using var replay = await OpenAsync(recorded.Backup);
        using var rows = replay.Rows(Billing.Debts).GetEnumerator();
        Assert.True(rows.MoveNext());

        replay.MoveTo(replay.LastIndex);

        Assert.Throws<InvalidOperationException>(() => rows.MoveNext());
    }

    [Fact]
    public async Task It_changes_no_file()
    {
        var before = Checksums();
        await using (var ofArchive = await OpenAsync(Backups))
        await using (var ofData = await RaftReplay.OpenAsync(
            new RaftServerOptions().UseFileJournal(recorded.Host.PathOf("data")).UseStateOnDisk(), () => new Billing()))
        {
            Assert.Equal(ofArchive.Verify(), ofData.Verify());
        }

        Assert.Equal(before, Checksums());

        List<string> Checksums() =>
        [
            .. Directory.GetFiles(recorded.Host.PathOf(""), "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
                .Select(file => $"{file} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file)))}"),
        ];
    }

    [Fact]
    public async Task A_path_without_the_past_of_this_state_machine_is_refused()
    {
        using var folder = new TemporaryFolder();
        var ofRegion = folder.File("accounts.backup", "PK and the rest of a ZIP file");
        var one = new Billing();
        var ofOther = new RaftServerOptions { ClusterId = "other" };

        Assert.Contains("the state of Billing", await RefusalAsync(() => RaftReplay.OpenAsync(Backups, () => new KeyValueStore())));
        Assert.Contains("is a data directory", await RefusalAsync(() => OpenAsync(recorded.Copy)));
        Assert.Contains("does not exist", await RefusalAsync(() => OpenAsync(Path.Combine(folder.Path, "nowhere"))));
        Assert.Contains("A region has no single log", await RefusalAsync(() => OpenAsync(ofRegion)));
        Assert.Contains("A region has no single log", await RefusalAsync(() => OpenAsync(folder.Path)));
        Assert.Contains("and not 'other'", await RefusalAsync(() => RaftReplay.OpenAsync(Backups, () => new Billing(), ofOther)));
        await Assert.ThrowsAsync<ArgumentException>(() => RaftReplay.OpenAsync(Backups, () => one));
    }

    [Fact]
    public async Task Damage_ends_a_replay_at_the_damaged_file()
    {
        using var folder = new TemporaryFolder();
        Folders.Copy(Backups, folder.Path);
        var last = Directory.GetFiles(folder.Path, "*.entries", SearchOption.AllDirectories).Max(StringComparer.Ordinal)!;
        await using var replay = await OpenAsync(folder.Path);
        await File.WriteAllBytesAsync(last, (await File.ReadAllBytesAsync(last))[..^1]);

        Assert.Contains($"{last} is damaged", Refusal(() => replay.Verify()));
    }

    private static Task<RaftReplay> OpenAsync(string path) => RaftReplay.OpenAsync(path, () => new Billing());

    private static string Refusal(Action action) => Assert.Throws<ReplayFailedException>(action).Message;

    private static async Task<string> RefusalAsync(Func<Task> open) => (await Assert.ThrowsAsync<ReplayFailedException>(open)).Message;
}
