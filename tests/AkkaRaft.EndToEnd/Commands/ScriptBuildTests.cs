using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Commands;

/// <summary>When and how the two scripts build the program. A stand-in for <c>dotnet</c> saves the minutes of each build.</summary>
[Trait("Lane", "nightly-packages")]
public sealed class ScriptBuildTests : IDisposable
{
    /// <summary>Produces what a build would: a program. This one prints its arguments.</summary>
    private const string Dotnet = """
        #!/bin/sh
        # PowerShell itself needs the real one.
        [ "$1" = build ] || exec "$(PATH=${PATH#*:}; command -v dotnet)" "$@"
        out=src/AkkaRaft.Node/bin/Release/net10.0
        mkdir -p $out
        printf '#!/bin/sh\necho "akkaraft $*"\n' >$out/akkaraft
        chmod +x $out/akkaraft
        echo "build"
        """;

    private readonly CheckoutCopy _checkout = new();
    private readonly TemporaryFolder _tools = new();

    [TheoryWith(SystemPackage.PowerShell)]
    [InlineData("sh", "run-cluster.sh")]
    [InlineData("pwsh", "run-cluster.ps1")]
    public async Task A_script_builds_only_once_and_passes_its_arguments_on(string shell, string script)
    {
        (await CommandLineRun.RunOtherAsync("chmod", "+x", _tools.File("dotnet", Dotnet))).AssertSucceeded();

        Assert.Equal(["akkaraft cluster", "build"], await RunAsync());
        Assert.Equal(["akkaraft cluster --data a b"], await RunAsync("--data", "a b"));
        Assert.Equal(["akkaraft cluster -n 1 --output"], await RunAsync("-n", "1", "--output"));

        async Task<string[]> RunAsync(params string[] arguments)
        {
            var path = $"PATH={_tools.Path}:{Environment.GetEnvironmentVariable("PATH")}";
            var run = await CommandLineRun.RunOtherAsync("env", [path, shell, Path.Combine(_checkout.Root, script), .. arguments]);
            var lines = (run.AssertSucceeded() + run.Error).Split('\n', StringSplitOptions.RemoveEmptyEntries);
            return [.. lines.Where(line => !line.StartsWith("Building akkaraft")).Order(StringComparer.Ordinal)];
        }
    }

    public void Dispose()
    {
        _checkout.Dispose();
        _tools.Dispose();
    }
}
