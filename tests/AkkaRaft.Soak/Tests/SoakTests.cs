using AkkaRaft.Testing;
using Xunit.Abstractions;

namespace AkkaRaft.Soak.Tests;

/// <summary>The runs of the lanes. Each leaves its report in <c>artifacts/soak</c>.</summary>
/// <remarks>An odd seed uses the file journal, and one whose second bit is set has a mutable state.</remarks>
public sealed class SoakTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Night = TimeSpan.FromMinutes(10);

    [Fact]
    [Trait("Lane", "nightly-soak-store")]
    public Task The_store_passes_ten_minutes_on_a_fresh_seed() => PassesAsync(Fresh(SubjectKind.Store));

    [Fact]
    [Trait("Lane", "nightly-soak-group")]
    public Task A_group_on_disk_passes_ten_minutes_on_a_fresh_seed() => PassesAsync(Fresh(SubjectKind.Group));

    [Fact]
    [Trait("Lane", "nightly-soak-region")]
    public Task A_region_passes_ten_minutes_on_a_fresh_seed() => PassesAsync(Fresh(SubjectKind.Region));

    [Fact]
    [Trait("Lane", "nightly-soak-actors")]
    public Task Persistent_actors_pass_ten_minutes_on_a_fresh_seed() => PassesAsync(Fresh(SubjectKind.Persistence));

    [Fact]
    [Trait("Lane", "nightly-soak-store")]
    public Task The_store_is_linearizable_under_kills_pauses_and_broken_links() =>
        PassesAsync(new(SubjectKind.Store, Seed: 12), "pause kill isolate-leader half-open");

    [Fact]
    [Trait("Lane", "nightly-throwing")]
    public Task No_fault_halts_a_group_with_a_mutable_state_for_good() =>
        PassesAsync(new(SubjectKind.Group, Seed: 3), "transfer kill pause deploy deploy-all");

    [Theory]
    [Trait("Lane", "nightly-throwing")]
    [InlineData(SubjectKind.Group, 0)]
    [InlineData(SubjectKind.Region, 4)]
    [InlineData(SubjectKind.Region, 2)]
    public Task No_fault_halts_hosts_for_good_whose_commands_and_timers_throw(SubjectKind subject, int seed) =>
        PassesAsync(new(subject, seed), "kill restart pause transfer transfer-to-dead deploy restart-all kill-all deploy-all");

    [Fact]
    [Trait("Lane", "nightly-network")]
    public Task No_node_stays_cut_off_when_others_are_paused_and_killed_around_it() =>
        PassesAsync(new(SubjectKind.Store, Seed: 4), string.Join(' ', Enumerable.Repeat("kill-and-pause", 8)));

    [Fact]
    [Trait("Lane", "nightly-membership")]
    public Task Five_nodes_are_replaced_one_after_the_other() =>
        PassesAsync(new(SubjectKind.Store, Seed: 4) { Nodes = 5 }, "replace replace replace replace replace");

    [Fact]
    [Trait("Lane", "nightly-large-region")]
    public Task A_region_of_256_groups_ends_up_even_after_each_step() =>
        PassesAsync(new(SubjectKind.Region, Seed: 0) { Groups = 256 }, "deploy grow grow restart-with-one-dead shrink kill-all lose");

    [Theory]
    [Trait("Lane", "nightly-overload")]
    [InlineData(SubjectKind.Store)]
    [InlineData(SubjectKind.Group)]
    [InlineData(SubjectKind.Region)]
    [InlineData(SubjectKind.Persistence)]
    public Task A_flood_loses_nothing_even_with_a_failover(SubjectKind subject) =>
        PassesAsync(new(subject, Seed: 0), "overload overload-and-kill");

    private static SoakOptions Fresh(SubjectKind subject) => new(subject, SoakOptions.FreshSeed()) { Time = Night };

    private Task PassesAsync(SoakOptions options, string faults) => PassesAsync(options with { Faults = faults.Split(' ') });

    private async Task PassesAsync(SoakOptions options)
    {
        var folder = SoakRun.FolderFor(options, Path.Combine(Checkout.Root, "artifacts"));

        var failure = await new SoakRun(options, folder, output.WriteLine).RunAsync(CancellationToken.None);

        Assert.True(failure is null, $"{failure}\nThe seed, the history and the logs are in {folder}.");
    }
}
