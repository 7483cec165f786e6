using System.Runtime.CompilerServices;
using AkkaRaft.TestKit.Xunit;
using Xunit;
using Xunit.v3;

namespace AkkaRaft.TestKit;

/// <summary>
/// Runs a test of a <see cref="RaftTestKit"/> with the seeds from 1 to a number. Use it instead of <c>[Fact]</c>. Each seed gets a new
/// instance of the class. The first failure ends the search, and shows what happened and how to repeat it.
/// </summary>
/// <remarks>If the environment variable <c>AKKARAFT_SEED</c> is set, only that seed runs.</remarks>
/// <param name="count">The number of seeds; at least 1.</param>
/// <param name="sourceFilePath">The compiler supplies it.</param>
/// <param name="sourceLineNumber">The compiler supplies it.</param>
[AttributeUsage(AttributeTargets.Method)]
[XunitTestCaseDiscoverer(typeof(SeedsDiscoverer))]
public sealed class SeedsAttribute(int count, [CallerFilePath] string? sourceFilePath = null, [CallerLineNumber] int sourceLineNumber = -1)
    : FactAttribute(sourceFilePath, sourceLineNumber)
{
    /// <summary>The number of seeds.</summary>
    public int Count => count;
}
