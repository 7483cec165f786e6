using AkkaRaft.EndToEnd.Harness;

namespace AkkaRaft.EndToEnd;

/// <summary>The profile that short commands keep in the user's cache.</summary>
[Trait("Lane", "nightly-commands")]
public sealed class StartupProfileTests : IDisposable
{
    private readonly DirectoryInfo _cache = Directory.CreateTempSubdirectory("akkaraft-cache-");

    [Fact]
    public async Task Commands_that_run_at_once_leave_one_profile()
    {
        var runs = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => RunAsync(_cache.FullName)));

        Assert.All(runs, run => run.AssertSucceeded());
        string[] expected = Environment.ProcessorCount > 1 ? ["get.profile"] : [];
        Assert.Equal(expected, _cache.GetFiles("*", SearchOption.AllDirectories).Select(file => file.Name));
    }

    [Fact]
    public async Task A_command_works_with_a_damaged_profile_and_without_a_cache()
    {
        var profile = Path.Combine(_cache.CreateSubdirectory("akkaraft").FullName, "get.profile");
        await File.WriteAllTextAsync(profile, "not a profile");

        (await RunAsync(_cache.FullName)).AssertSucceeded();
        (await RunAsync(cache: profile)).AssertSucceeded();
    }

    [Theory]
    [InlineData(-30, false)]
    [InlineData(3600, true)]
    [InlineData(-3600, true)]
    public async Task Only_a_profile_that_is_not_recent_is_recorded_again(int ageSeconds, bool isRecorded)
    {
        var folder = _cache.CreateSubdirectory("akkaraft");
        var profile = Path.Combine(folder.FullName, "get.profile");
        await File.WriteAllTextAsync(profile, "earlier");
        File.SetLastWriteTimeUtc(profile, DateTime.UtcNow.AddSeconds(-ageSeconds));

        (await RunAsync(_cache.FullName)).AssertSucceeded();

        Assert.Equal(isRecorded && Environment.ProcessorCount > 1, await File.ReadAllTextAsync(profile) != "earlier");
        Assert.Empty(folder.GetDirectories());
    }

    public void Dispose() => _cache.Delete(recursive: true);

    private static Task<CommandLineRun> RunAsync(string cache) =>
        CommandLineRun.RunOtherAsync("env", $"XDG_CACHE_HOME={cache}", "dotnet", CommandLineRun.Program, "get", "--help");
}
