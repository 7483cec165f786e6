using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd;

/// <summary>Runs the scripts in <c>tests/Upstream</c>. Each fails once a dependency no longer needs one of our workarounds.</summary>
[Trait("Lane", "nightly-upstream")]
public sealed class UpstreamTests
{
    private static readonly string Folder = Path.Combine(Checkout.Root, "tests/Upstream");

    public static TheoryData<string> Scripts =>
        [.. new DirectoryInfo(Folder).GetFiles("*.sh").Select(file => file.Name).Where(name => name != "common.sh").Order()];

    [TheoryWith(SystemPackage.Strace)]
    [MemberData(nameof(Scripts))]
    public async Task The_workaround_is_still_needed(string script)
    {
        var run = await CommandLineRun.RunOtherAsync(Path.Combine(Folder, script));

        run.AssertSucceeded();
    }
}
