using AkkaRaft.Core.Tests.Scripts;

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
    public void A_core_with_a_fault_fails_its_script(string fault, string file)
    {
        var text = File.ReadAllText(Path.Combine(ScriptRunner.Folder, file));

        Assert.Throws<ScriptException>(() => ScriptRunner.Check(file, text, MutatedRules.Of(Enum.Parse<CoreMutation>(fault))));
    }
}
