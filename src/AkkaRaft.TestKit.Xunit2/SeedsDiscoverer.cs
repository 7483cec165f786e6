using Xunit.Abstractions;
using Xunit.Sdk;

namespace AkkaRaft.TestKit.Xunit2;

/// <summary>Finds the tests with a <see cref="SeedsAttribute"/>. xunit creates it by its name.</summary>
internal sealed class SeedsDiscoverer(IMessageSink diagnostics) : FactDiscoverer(diagnostics)
{
    protected override IXunitTestCase CreateTestCase(ITestFrameworkDiscoveryOptions options, ITestMethod method, IAttributeInfo fact) =>
        new SeedsTestCase(DiagnosticMessageSink, options, method);
}
