using System.Reflection;
using Xunit.Sdk;

namespace AkkaRaft.TestKit.Xunit2;

/// <summary>Runs a spec's last checks after its test method. A test class may have a <c>Dispose</c> that does not call the kit's.</summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class EndsSpecAttribute : BeforeAfterTestAttribute
{
    /// <summary>The spec that was created last. xunit v2 does not pass the instance, but it creates it in the same async method.</summary>
    private static readonly AsyncLocal<RaftTestKit?> Latest = new();

    public static void OnCreated(RaftTestKit spec) => Latest.Value = spec;

    public override void After(MethodInfo methodUnderTest)
    {
        if (Latest.Value is { } spec && methodUnderTest.DeclaringType!.IsInstanceOfType(spec))
        {
            spec.WriteReport();
            spec.EndTest();
        }
    }
}
