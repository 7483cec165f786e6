namespace AkkaRaft.TestKit;

/// <summary>Chooses the seeds of a test with <c>[Seeds]</c>, for both versions of xunit.</summary>
internal static class SeedRange
{
    private const string Variable = "AKKARAFT_SEED";

    /// <exception cref="RaftTestException">The count or the environment variable is invalid.</exception>
    public static IEnumerable<int> Of(int count)
    {
        if (count < 1)
        {
            throw new RaftTestException($"[Seeds({count})] would run nothing. Use at least 1.");
        }

        var chosen = Environment.GetEnvironmentVariable(Variable);
        if (string.IsNullOrEmpty(chosen))
        {
            return Enumerable.Range(1, count);
        }

        return int.TryParse(chosen, out var seed)
            ? [seed]
            : throw new RaftTestException($"{Variable} is '{chosen}', but must be an integer, such as 42.");
    }

    public static string NameOf(string test, int seed) => $"{test}(seed: {seed})";

    public static string ReplayOf(string testClass, string method, int seed) =>
        $"dotnet test -e {Variable}={seed} --filter FullyQualifiedName={testClass}.{method}";

    /// <summary>Whether a failure's messages include the trace. The kit's own exceptions already show what happened.</summary>
    public static bool HasReport(IEnumerable<string?> messages) => messages.Any(message => message?.Contains(ClusterTrace.Heading) == true);
}
