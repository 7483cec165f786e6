using AkkaRaft.Core.Tests.Scripts;
using AkkaRaft.Simulation;

namespace AkkaRaft.Core.Tests;

/// <summary>Each script in the Scenarios folder produces its recorded output (docs/internals/testing.md, "Scenario scripts").</summary>
public class ScenarioScriptTests
{
    public static TheoryData<string> Files =>
        [.. Directory.GetFiles(ScriptRunner.Folder, "*.txt").Select(path => Path.GetFileName(path)!).Order()];

    [Theory]
    [MemberData(nameof(Files))]
    public void A_script_produces_its_recorded_output(string file) => ScriptRunner.RunFile(file);

    /// <summary>
    /// The scripts catch bugs: a core with an injected fault (docs/internals/testing.md) does not produce the recorded output.
    /// </summary>
    [Theory]
    [Trait("Lane", "nightly-mutations")]
    [InlineData(nameof(CoreMutation.CommitEarlierTerm), "figure-8-d.txt")]
    [InlineData(nameof(CoreMutation.AnswerBeforeWrite), "stalled-disk.txt")]
    [InlineData(nameof(CoreMutation.SkipLogCheck), "truncate-at-conflict.txt")]
    [InlineData(nameof(CoreMutation.SkipUpToDateCheck), "leader-completeness.txt")]
    [InlineData(nameof(CoreMutation.CutOnPrefix), "truncate-at-conflict.txt")]
    [InlineData(nameof(CoreMutation.ApplyTwice), "log-matching.txt")]
    [InlineData(nameof(CoreMutation.LeaderCountsUnwrittenEntries), "stalled-disk.txt")]
    [InlineData(nameof(CoreMutation.KeepLeadingWithoutQuorum), "check-quorum.txt")]
    [InlineData(nameof(CoreMutation.LeaseWithoutBound), "read-lease.txt")]
    [InlineData(nameof(CoreMutation.DoubtLeaderDespiteLease), "leader-disconnected-lease.txt")]
    [InlineData(nameof(CoreMutation.ChangeAtCommit), "joint-consensus.txt")]
    public void A_core_with_a_fault_fails_its_script(string fault, string file) =>
        Assert.True(new Mutant(Enum.Parse<CoreMutation>(fault)).Find(Fails)(file));

    /// <summary>Otherwise a bug in the copy itself could be mistaken for a caught fault.</summary>
    [Fact]
    [Trait("Lane", "nightly-mutations")]
    public void A_copy_without_a_fault_passes_all_scripts()
    {
        var fails = new Mutant(CoreMutation.None).Find(Fails);

        Assert.DoesNotContain(Directory.GetFiles(ScriptRunner.Folder, "*.txt"), file => fails(file));
    }

    private static bool Fails(string file) =>
        Record.Exception(() => ScriptRunner.Check(file, File.ReadAllText(Path.Combine(ScriptRunner.Folder, file)))) is ScriptException;
}
