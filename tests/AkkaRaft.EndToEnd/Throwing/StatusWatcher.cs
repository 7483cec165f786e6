using System.Text.Json;
using AkkaRaft.Core;

namespace AkkaRaft.EndToEnd.Throwing;

/// <summary>Watches the status of one of a host's servers. It sends no query, so a state machine that waits does not hold it up.</summary>
internal sealed class StatusWatcher(int group, RaftClient client, string self)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    private Term _lastLed;
    private LogIndex _lastFailed;

    public async Task RunAsync()
    {
        while (true)
        {
            try
            {
                Tell(await client.StatusAsync(self));
            }
            catch (RaftRequestException failure)
            {
                Console.WriteLine($"No status of group {group}: {failure.GetType().Name} ({failure.Facts})");
            }

            await Task.Delay(Interval);
        }
    }

    private void Tell(RaftStatus status)
    {
        if (status.Role == RaftRole.Leader && status.Term != _lastLed)
        {
            _lastLed = status.Term;
            Console.WriteLine(HostLines.Leads + JsonSerializer.Serialize(new Leadership(group, status.Term.Value)));
        }

        if (status.StateMachineFailure is { } failure && failure.Index != _lastFailed)
        {
            _lastFailed = failure.Index;
            Console.WriteLine(HostLines.Waits + JsonSerializer.Serialize(new Wait(group, status.Term.Value, $"{failure}")));
        }

        var problem = status.Problems.FirstOrDefault(problem =>
            problem.Kind is ProblemKind.ServerDown or ProblemKind.StatesDisagree or ProblemKind.StateNotRestorable);
        if ((status.Divergence?.ToString() ?? problem?.Description) is { } halt)
        {
            Console.WriteLine($"{HostLines.Violation}the status of group {group} says: {halt}");
        }
    }
}

/// <summary>A host leads a group in a term.</summary>
internal sealed record Leadership(int Group, long Term);

/// <summary>A host's state machine cannot apply an entry. The term is the one in which its status first said so.</summary>
internal sealed record Wait(int Group, long Term, string Failure);
