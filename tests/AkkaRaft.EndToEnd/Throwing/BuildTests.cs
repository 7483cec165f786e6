using AkkaRaft.Rules;

namespace AkkaRaft.EndToEnd.Throwing;

/// <summary>If the servers could not tell the builds apart, a deployment would only be a restart.</summary>
public sealed class BuildTests
{
    [Theory]
    [InlineData(StateKind.Immutable)]
    [InlineData(StateKind.Mutable)]
    public void Each_build_has_its_own_fingerprint_and_the_same_name(StateKind state)
    {
        int[] numbers = [0, 1, 2, 499, 500];

        var ledgers = numbers.Select(number => new Build(number, Fixes: 0).CreateLedger(state)).ToList();

        Assert.Distinct(ledgers.Select(ledger => CodeFingerprint.Of(ledger.GetType())));
        Assert.All(ledgers, ledger => Assert.Equal("Ledger", ledger.StateMachineName));
    }
}
