using System.Reflection;
using Xunit;
using Xunit.v3;

namespace AkkaRaft.TestKit.Xunit;

/// <summary>
/// Has one test for each seed. It leaves running them to xunit, because <c>ISelfExecutingXunitTestCase</c> differs between the versions 3
/// and 4 of its packages.
/// </summary>
internal sealed class SeedsTestCase : XunitTestCase
{
    private readonly Dictionary<string, int> _seedsOfTests = [];
    private int? _failedSeed;

    [Obsolete("Only for xunit's deserializer.")]
    public SeedsTestCase()
    {
    }

    public SeedsTestCase(XunitTestCase fact)
        : base(
            fact.TestMethod, fact.TestCaseDisplayName, fact.UniqueID, fact.Explicit, fact.SkipExceptions, fact.SkipReason, fact.SkipType,
            fact.SkipUnless, fact.SkipWhen, fact.Traits, fact.TestMethodArguments, fact.SourceFilePath, fact.SourceLineNumber, fact.Timeout)
    {
    }

    /// <summary>The running test case. Null in a test without a <see cref="SeedsAttribute"/>.</summary>
    public static SeedsTestCase? Current => TestContext.Current.TestCase as SeedsTestCase;

    public string Replay => SeedRange.ReplayOf(TestClassName, TestMethodName, Seed);

    private int Seed => _seedsOfTests[TestContext.Current.Test!.UniqueID];

    public override ValueTask<IReadOnlyCollection<IXunitTest>> CreateTests()
    {
        var traits = Traits.ToDictionary(trait => trait.Key, IReadOnlyCollection<string> (trait) => trait.Value);
        List<IXunitTest> tests = [];
        foreach (var seed in SeedRange.Of(TestMethod.Method.GetCustomAttribute<SeedsAttribute>()!.Count))
        {
            var name = SeedRange.NameOf(TestCaseDisplayName, seed);
            var test = new XunitTest(
                this, TestMethod, Explicit, SkipReason, SkipType, SkipUnless, SkipWhen, name, tests.Count, traits, Timeout, []);
            _seedsOfTests[test.UniqueID] = seed;
            tests.Add(test);
        }

        return new(tests);
    }

    /// <summary>Returns the seed of the running test. After a failure, it skips that test instead.</summary>
    public int BeginSeed()
    {
        Assert.SkipWhen(_failedSeed is not null, $"The seed {_failedSeed} has already failed.");
        return Seed;
    }

    public void OnFailed() => _failedSeed = Seed;
}
