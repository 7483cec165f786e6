using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Configuration;

namespace AkkaRaft.EndToEnd.PowerLoss;

/// <summary>
/// Records the file operations of a node with a SQLite journal, and replays them up to some point. Unsynced writes are lost, torn or kept.
/// kill -9 cannot test this, because it does not lose them.
/// </summary>
public sealed class PowerLossTests(PowerLossTests.Recorded recorded) : IClassFixture<PowerLossTests.Recorded>
{
    private const int Seed = 20261128;

    [FactWith(SystemPackage.Strace)]
    [Trait("Lane", "ci")]
    public Task No_acknowledged_write_is_lost_in_a_power_loss_and_the_node_leads_again() => AssertNothingIsLostAsync(states: 4);

    [FactWith(SystemPackage.Strace)]
    [Trait("Lane", "nightly-power-loss")]
    public Task No_acknowledged_write_is_lost_in_further_states() => AssertNothingIsLostAsync(states: 14);

    [TheoryWith(SystemPackage.Strace)]
    [Trait("Lane", "nightly-power-loss")]
    [InlineData(nameof(SyncFault.NoSyncs))]
    [InlineData(nameof(SyncFault.LastSyncIsLate))]
    public async Task A_node_that_acknowledges_before_its_sync_is_detected(string fault)
    {
        const int states = 10;
        var trial = new PowerLossTrial(recorded.Recording, Seed, Enum.Parse<SyncFault>(fault));
        for (var state = 0; state < states; state++)
        {
            if (await trial.TryAsync(state) is not null)
            {
                return;
            }
        }

        Assert.Fail($"With {fault}, none of {states} states has lost anything. The recording is {recorded.Keep()}.");
    }

    private async Task AssertNothingIsLostAsync(int states)
    {
        var trial = new PowerLossTrial(recorded.Recording, Seed);
        for (var state = 0; state < states; state++)
        {
            if (await trial.TryAsync(state) is { } failure)
            {
                Assert.Fail($"State {state} of seed {Seed}: {failure}. The recording is {recorded.Keep()}.");
            }
        }
    }

    public sealed class Recorded : RecordedFixture
    {
        private protected override JournalKind Journal => JournalKind.Sqlite;
    }
}
