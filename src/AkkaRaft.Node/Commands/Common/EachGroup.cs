using AkkaRaft.Node.Errors;

namespace AkkaRaft.Node.Commands.Common;

/// <summary>Runs a command on each group of entities, and prints their results in order. A failure stops no other group.</summary>
internal static class EachGroup
{
    // A group without a majority takes the whole timeout, and must not hold up all the others.
    private const int AtOnce = 16;

    public static async Task RunAsync(ClientCall call, string region, Func<ClientCall, Task> run)
    {
        var count = (await RegionChoice.FindAsync(call, region)).Answer.GroupCount;
        var groups = Enumerable.Range(0, count).Select(number => new GroupOutput(number)).ToList();
        await Parallel.ForEachAsync(groups, new ParallelOptions { MaxDegreeOfParallelism = AtOnce }, async (group, _) =>
        {
            try
            {
                await call.RunOnGroupAsync(await RegionChoice.ReplicasAsync(call, region, $"{group.Number}", entity: null), group, run);
            }
            catch (NodeException failure)
            {
                group.Failure = failure;
            }
        });

        // A wrong name is wrong in all groups, and deserves one line.
        if (groups.TrueForAll(group => group.WhyUnaffected is not null))
        {
            throw new NodeException($"Nothing was changed: {groups[0].WhyUnaffected}.", ExitCodes.Failure);
        }

        var lines = groups.SelectMany(group => group.AllLines().Select(line => $"group {group.Number}: {line}"));
        var results = groups.Select(group => new { group = group.Number, results = group.Results, error = group.Failure?.Message });
        call.Print(lines, new { region, groups = results });
        var failures = groups.Select(group => group.Failure).OfType<NodeException>().ToList();
        if (failures.Count > 0)
        {
            var exitCode = failures.Exists(failure => failure.ExitCode == ExitCodes.InDoubt) ? ExitCodes.InDoubt : ExitCodes.Failure;
            throw new NodeException($"The command has failed in {failures.Count} of {count} groups. It is safe to repeat.", exitCode);
        }
    }
}

/// <summary>What a command has printed for one of many groups.</summary>
internal sealed record GroupOutput(int Number)
{
    public List<string> Lines { get; } = [];

    public List<object> Results { get; } = [];

    public NodeException? Failure { get; set; }

    /// <summary>Why the command had nothing to do here. That is an error only if it holds for all groups.</summary>
    public string? WhyUnaffected { get; set; }

    public IEnumerable<string> AllLines()
    {
        string?[] ending =
        [
            WhyUnaffected is { } why ? $"Unchanged: {why}." : null,
            Failure is { } error ? $"FAILED: {error.Message}" : null,
        ];
        return Lines.Concat(ending.OfType<string>());
    }
}
