using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Node.Configuration;

namespace AkkaRaft.EndToEnd.PowerLoss;

/// <summary>
/// Power loss on a node with a file journal. Its log is opened on many crash states, and a whole node is started on some.
/// </summary>
[Trait("Lane", "nightly-power-loss")]
public sealed class FileJournalPowerLossTests(FileJournalPowerLossTests.Recorded recorded)
    : IClassFixture<FileJournalPowerLossTests.Recorded>
{
    private const int Seed = 20261128;

    [FactWith(SystemPackage.Strace)]
    public async Task No_acknowledged_write_is_lost_in_a_power_loss_and_the_node_leads_again()
    {
        const int states = 6;
        var trial = new PowerLossTrial(recorded.Recording, Seed);
        for (var state = 0; state < states; state++)
        {
            if (await trial.TryAsync(state) is { } failure)
            {
                Assert.Fail($"State {state} of seed {Seed}: {failure}. The recording is {recorded.Keep()}.");
            }
        }
    }

    [FactWith(SystemPackage.Strace)]
    public async Task No_state_after_a_power_loss_is_treated_as_damage_or_lacks_an_acknowledged_record()
    {
        const int states = 600;
        Assert.Contains(recorded.Recording.Operations, operation => operation is { Kind: FileOperationKind.Rename, Target: var target }
            && target.EndsWith(".spare", StringComparison.Ordinal));
        var trial = new LogTrial(recorded.Recording, Seed);
        for (var state = 0; state < states; state++)
        {
            if (await trial.TryAsync(state) is { } failure)
            {
                Assert.Fail($"State {state} of seed {Seed}: {failure}. The recording is {recorded.Keep()}.");
            }
        }
    }

    [TheoryWith(SystemPackage.Strace)]
    [InlineData(nameof(SyncFault.NoSyncs))]
    [InlineData(nameof(SyncFault.LastSyncIsLate))]
    public async Task A_log_that_acknowledges_before_its_sync_is_detected(string fault)
    {
        const int states = 50;
        var trial = new LogTrial(recorded.Recording, Seed, Enum.Parse<SyncFault>(fault));
        for (var state = 0; state < states; state++)
        {
            if (await trial.TryAsync(state) is not null)
            {
                return;
            }
        }

        Assert.Fail($"With {fault}, none of {states} states has lost anything. The recording is {recorded.Keep()}.");
    }

    public sealed class Recorded : RecordedFixture
    {
        private protected override JournalKind Journal => JournalKind.Files;

        /// <summary>A start with an existing log rewrites its last segment.</summary>
        private protected override int Starts => 2;
    }
}
