using Xunit.Sdk;
using Xunit.v3;

namespace AkkaRaft.TestKit.Xunit;

/// <summary>Finds the tests with a <see cref="SeedsAttribute"/>.</summary>
internal sealed class SeedsDiscoverer : FactDiscoverer
{
    protected override IXunitTestCase CreateTestCase(
        ITestFrameworkDiscoveryOptions options, IXunitTestMethod method, IFactAttribute fact) =>
        new SeedsTestCase((XunitTestCase)base.CreateTestCase(options, method, fact));
}
