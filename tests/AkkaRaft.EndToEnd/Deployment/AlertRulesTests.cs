using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Deployment;

/// <summary>Runs the tests of the alert rules with Prometheus's own tool.</summary>
[Trait("Lane", "nightly-alerts")]
public sealed class AlertRulesTests
{
    [FactWith(SystemPackage.Promtool)]
    public async Task The_rules_pass_their_tests()
    {
        var run = await CommandLineRun.RunInAsync(Path.Combine(Checkout.Root, "deploy"), "promtool", "test", "rules", "alerts.test.yml");

        run.AssertSucceeded();
    }
}
