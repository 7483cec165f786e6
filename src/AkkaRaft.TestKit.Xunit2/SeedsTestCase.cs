using Xunit.Abstractions;
using Xunit.Sdk;

namespace AkkaRaft.TestKit.Xunit2;

/// <summary>Runs a test method once for each seed, until it fails.</summary>
internal sealed class SeedsTestCase : XunitTestCase
{
    [Obsolete("Only for xunit's deserializer.")]
    public SeedsTestCase()
    {
    }

    public SeedsTestCase(IMessageSink diagnostics, ITestFrameworkDiscoveryOptions options, ITestMethod method)
        : base(diagnostics, options.MethodDisplayOrDefault(), options.MethodDisplayOptionsOrDefault(), method)
    {
    }

    public override Task<RunSummary> RunAsync(
        IMessageSink diagnostics, IMessageBus bus, object[] arguments, ExceptionAggregator aggregator,
        CancellationTokenSource cancellation) =>
        new Runner(this, arguments, bus, aggregator, cancellation).RunAsync();

    private sealed class Runner(
        SeedsTestCase test, object[] arguments, IMessageBus bus, ExceptionAggregator aggregator, CancellationTokenSource cancellation)
        : XunitTestCaseRunner(test, test.DisplayName, test.SkipReason, arguments, [], bus, aggregator, cancellation)
    {
        protected override async Task<RunSummary> RunTestAsync()
        {
            // xunit fails a test with the exception that it finds in the aggregator.
            IEnumerable<int>? seeds = null;
            var attribute = TestMethod.GetCustomAttributes(inherit: true).OfType<SeedsAttribute>().Single();
            Aggregator.Run(() => seeds = SeedRange.Of(attribute.Count));
            if (seeds is null || SkipReason is not null)
            {
                var outcome = await base.RunTestAsync();
                Aggregator.Clear();
                return outcome;
            }

            var summary = new RunSummary();
            foreach (var seed in seeds.TakeWhile(_ => summary.Failed == 0 && !CancellationTokenSource.IsCancellationRequested))
            {
                summary.Aggregate(await RunSeedAsync(seed));
            }

            return summary;
        }

        private async Task<RunSummary> RunSeedAsync(int seed)
        {
            var run = new SeedRun(seed, SeedRange.ReplayOf(TestClass.FullName!, TestMethod.Name, seed), MessageBus);
            SeedRun.Current = run;
            var runner = CreateTestRunner(
                CreateTest(TestCase, SeedRange.NameOf(DisplayName, seed)), run, TestClass, ConstructorArguments, TestMethod,
                TestMethodArguments, SkipReason, BeforeAfterAttributes, new ExceptionAggregator(Aggregator), CancellationTokenSource);

            // Each spec wraps its thread's synchronization context. On the thread pool, the next one starts without these layers.
            return await Task.Run(runner.RunAsync);
        }
    }
}
