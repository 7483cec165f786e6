using Xunit;
using Xunit.Sdk;

namespace AkkaRaft.TestKit;

/// <summary>
/// Runs a test of a <see cref="RaftTestKit"/> with the seeds from 1 to a number. Use it instead of <c>[Fact]</c>. Each seed gets a new
/// instance of the class. The first failure ends the search, and shows what happened and how to repeat it.
/// </summary>
/// <remarks>If the environment variable <c>AKKARAFT_SEED</c> is set, only that seed runs.</remarks>
/// <param name="count">The number of seeds; at least 1.</param>
[AttributeUsage(AttributeTargets.Method)]
[XunitTestCaseDiscoverer("AkkaRaft.TestKit.Xunit2.SeedsDiscoverer", "AkkaRaft.TestKit.Xunit2")]
public sealed class SeedsAttribute(int count) : FactAttribute
{
    /// <summary>The number of seeds.</summary>
    public int Count => count;
}
