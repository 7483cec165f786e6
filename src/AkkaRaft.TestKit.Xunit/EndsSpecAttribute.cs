using System.Reflection;
using Xunit;
using Xunit.v3;

namespace AkkaRaft.TestKit.Xunit;

/// <summary>Runs a spec's last checks after its test method. With <c>DisposeAsync</c>, xunit never calls <c>Dispose</c>.</summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class EndsSpecAttribute : BeforeAfterTestAttribute
{
    public override void After(MethodInfo methodUnderTest, IXunitTest test)
    {
        // A static test has no instance.
        var context = TestContext.Current;
        if (context.TestClassInstance is not RaftTestKit spec)
        {
            return;
        }

        var hasFailed = context.TestState is { Result: TestResult.Failed };
        if (hasFailed && !SeedRange.HasReport(context.TestState!.ExceptionMessages ?? []))
        {
            context.TestOutputHelper?.WriteLine(spec.Report());
        }

        // The last checks can fail too.
        var hasPassed = false;
        try
        {
            spec.EndTest();
            hasPassed = !hasFailed;
        }
        finally
        {
            if (!hasPassed)
            {
                SeedsTestCase.Current?.OnFailed();
            }

            if (spec is IAsyncDisposable)
            {
                SpecCleanup.Current.Add(spec);
            }
        }
    }
}
