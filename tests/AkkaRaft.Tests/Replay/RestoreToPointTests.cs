using AkkaRaft.Hosting;
using AkkaRaft.Testing;

namespace AkkaRaft.Tests.Replay;

/// <summary>A host starts from an archive. Ann's debt there is 10, then 510 by mistake, and then 511.</summary>
public sealed class RestoreToPointTests(RecordedBilling recorded) : IClassFixture<RecordedBilling>, IDisposable
{
    private readonly BillingHost _hosts = new();

    private long Mistake => recorded.Charges[2].Index.Value;

    public void Dispose() => _hosts.Dispose();

    [Fact]
    [Trait("Lane", "ci")]
    public async Task A_restore_ends_just_before_the_mistake_and_its_own_past_can_be_replayed()
    {
        await using (var host = await _hosts.StartAsync("data", raft => Restore(raft, $"{Mistake - 1}")))
        {
            await Eventually.IsTrueAsync(
                "a backup", () => Directory.Exists(_hosts.Backups) && Directory.GetFiles(_hosts.Backups, "*.backup") is [_]);
            Assert.Equal(12, await host.Client.ProposeAsync(new Charge("ann", 2)));
            Assert.Empty((await host.StatusAsync()).Problems);
            Assert.Contains(host.Printed, line => line.Contains($"up to entry {Mistake - 1} ("));
            Assert.DoesNotContain(host.Printed, line => line.Contains("No digest"));
        }

        Assert.Empty(Directory.GetDirectories(_hosts.PathOf("data/snapshots")));
        await using var replay = await RaftReplay.OpenAsync(_hosts.Backups, () => new Billing());
        Assert.Equal(12, Assert.Single(replay.Steps()).Result);
    }

    [Theory]
    [Trait("Lane", "nightly-archive")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_time_is_restored_in_memory_and_on_disk(bool isOnDisk)
    {
        await using var replay = await RaftReplay.OpenAsync(recorded.Host.Backups, () => new Billing());
        var time = replay.Steps().First(step => step.Index.Value == Mistake).Time.ToOffset(TimeSpan.FromHours(-3));

        await using var host = await _hosts.StartAsync("data", raft => Restore(isOnDisk ? raft.UseStateOnDisk() : raft, $"{time:o}"));

        Assert.Equal(510, await host.Client.QueryAsync(new Debt("ann")));
    }

    [Fact]
    [Trait("Lane", "nightly-archive")]
    public async Task A_directory_stands_for_its_last_entry_and_another_id_is_held()
    {
        await using var host = await _hosts.StartAsync("data", raft =>
        {
            Restore(raft, upTo: null);
            raft.ClusterId = "staging";
        });

        Assert.Equal(511, await host.Client.QueryAsync(new Debt("ann")));
        Assert.Equal(ProblemKind.Held, Assert.Single((await host.StatusAsync()).Problems).Kind);
    }

    [Fact]
    [Trait("Lane", "nightly-archive")]
    public async Task A_point_between_a_failed_command_and_its_decision_leaves_that_command_out()
    {
        await using var replay = await RaftReplay.OpenAsync(recorded.Host.Backups, () => new Billing());
        var failed = replay.Steps().First(step => step.Error is not null).Index;

        await using var host = await _hosts.StartAsync("data", raft => Restore(raft, $"{failed}"));

        Assert.Equal(11, await host.Client.ProposeAsync(new Charge("ann", 1)));
    }

    [Theory]
    [Trait("Lane", "nightly-archive")]
    [InlineData("1000000", "not to 1000000")]
    [InlineData("2001-01-01T00:00Z", "does not reach back")]
    [InlineData("2101-01-01T00:00Z", "does not reach 2101")]
    [InlineData("2030-01-01 12:00", "a time with its zone")]
    [InlineData("", "a time with its zone")]
    public async Task A_point_that_cannot_be_reached_stops_the_host_and_the_directory_stays_usable(string upTo, string words)
    {
        Assert.Contains(words, await RefusalAsync(raft => Restore(raft, upTo)));

        await using var host = await _hosts.StartAsync("data", raft => Restore(raft, $"{Mistake}"));
        Assert.Equal(510, await host.Client.QueryAsync(new Debt("ann")));
    }

    [Theory]
    [Trait("Lane", "nightly-archive")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_build_with_other_rules_does_not_restore_results_that_no_client_has_got(bool endsBeforeTheDigest)
    {
        var upTo = endsBeforeTheDigest ? $"{Mistake}" : null;

        var refusal = await RefusalAsync(raft => Restore(raft, upTo), () => new Billing(feeAbove100: 1));

        Assert.Contains("does not reproduce the digest", refusal);
    }

    [Fact]
    [Trait("Lane", "nightly-archive")]
    public async Task Entries_that_no_digest_covers_are_restored_with_a_warning()
    {
        using var lost = new BillingHost();
        var crashed = await lost.StartAsync("data");
        var charged = await crashed.Client.ProposeAsync<int>((object)new Charge("ann", 3));
        await Eventually.IsTrueAsync("the archive", () => lost.Archive.Last >= charged.Index);
        await crashed.KillAsync();
        Array.ForEach(Directory.GetFiles(lost.Backups), File.Delete);

        await using var host = await _hosts.StartAsync("data", raft => raft.RestoreFrom = lost.Backups);

        Assert.Equal(3, await host.Client.QueryAsync(new Debt("ann")));
        await host.PrintsAsync("No digest confirms that this code has reproduced entries 1 to");
    }

    [Fact]
    [Trait("Lane", "nightly-archive")]
    public async Task A_copy_that_has_written_into_the_directory_is_not_restored_in_place_of_the_original()
    {
        Folders.Copy(recorded.Host.Backups, _hosts.Backups);
        await using (await _hosts.StartAsync("first copy", AsCopy))
        {
            await Eventually.IsTrueAsync("its backup", () => Directory.GetFiles(_hosts.Backups, "staging@*.backup") is [_]);
        }

        Assert.Contains("several clusters", await RefusalAsync(AsCopy));

        void AsCopy(RaftServerOptions raft)
        {
            raft.ClusterId = "staging";
            raft.RestoreFrom = _hosts.Backups;
        }
    }

    [Fact]
    [Trait("Lane", "nightly-archive")]
    public async Task A_point_without_a_backup_is_refused() =>
        Assert.Contains("it needs RestoreFrom", await RefusalAsync(raft => raft.RestoreUpTo = "5"));

    [Fact]
    [Trait("Lane", "nightly-archive")]
    public async Task A_directory_with_the_history_of_an_empty_cluster_too_is_refused_and_the_advised_folder_works()
    {
        Folders.Copy(recorded.Host.Backups, _hosts.Backups);
        await (await _hosts.StartAsync("empty")).DisposeAsync();
        var original = Path.Combine(_hosts.Backups, Path.GetFileName(Assert.Single(Directory.GetDirectories(recorded.Host.Backups))));

        Assert.Contains(original, await RefusalAsync(raft => raft.RestoreFrom = _hosts.Backups));

        await using var host = await _hosts.StartAsync("data", raft => raft.RestoreFrom = original + Path.DirectorySeparatorChar);
        Assert.Equal(511, await host.Client.QueryAsync(new Debt("ann")));
    }

    private void Restore(RaftServerOptions raft, string? upTo)
    {
        raft.RestoreFrom = recorded.Host.Backups;
        raft.RestoreUpTo = upTo;
    }

    private async Task<string> RefusalAsync(Action<RaftServerOptions> configure, Func<Billing>? create = null)
    {
        await using var host = _hosts.Create("data", configure, create: create);
        return (await Assert.ThrowsAsync<RaftStartException>(host.StartAsync)).Message;
    }
}
