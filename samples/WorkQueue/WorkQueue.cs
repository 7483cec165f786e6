using System.Collections.Immutable;
using System.Text.Json.Serialization;
using AkkaRaft;

[JsonDerivedType(typeof(Enqueue), "enqueue"), JsonDerivedType(typeof(Take), "take")]
[JsonDerivedType(typeof(Finish), "finish"), JsonDerivedType(typeof(Expire), "expire")]
public abstract record QueueCommand;
public sealed record Enqueue(string Job) : QueueCommand;
public sealed record Take(TimeSpan For) : QueueCommand, IReturns<Claim?>;
public sealed record Finish(long Token) : QueueCommand, IReturns<bool>;
public sealed record Expire(long Token) : QueueCommand;

[JsonDerivedType(typeof(Unfinished), "unfinished")]
public abstract record QueueQuery;
public sealed record Unfinished : QueueQuery, IReturns<int>;

[JsonDerivedType(typeof(JobReturned), "returned")]
public abstract record QueueEvent;
public sealed record JobReturned(string Job) : QueueEvent;

public sealed record Claim(long Token, string Job);
public sealed record Jobs(ImmutableList<string> Waiting, ImmutableDictionary<long, string> Claimed);

// A worker claims a job for a while. If it does not finish in time, a timer puts the job back.
public sealed class WorkQueue() : StateMachine<Jobs, QueueCommand, QueueQuery>(new Jobs([], ImmutableDictionary<long, string>.Empty))
{
    public override (Jobs State, object? Result) Apply(Jobs state, QueueCommand command)
    {
        switch (command)
        {
            case Enqueue(var job):
                return (state with { Waiting = state.Waiting.Add(job) }, null);
            case Take(var time) when state.Waiting is [var job, ..]:
                // Each claim has its own token, so a worker that has lost a job cannot finish it for the next one.
                var claim = new Claim(Index.Value, job);
                Timers.StartSingleTimer($"claim/{claim.Token}", new Expire(claim.Token), time);
                return (new Jobs(state.Waiting.RemoveAt(0), state.Claimed.Add(claim.Token, job)), claim);
            case Finish(var token):
                Timers.Cancel($"claim/{token}");
                return (state with { Claimed = state.Claimed.Remove(token) }, state.Claimed.ContainsKey(token));
            case Expire(var token) when state.Claimed.TryGetValue(token, out var job):
                Publish(new JobReturned(job));
                return (new Jobs(state.Waiting.Insert(0, job), state.Claimed.Remove(token)), null);
            default:
                return (state, null);
        }
    }

    public override object? Query(Jobs state, QueueQuery query) => state.Waiting.Count + state.Claimed.Count;
}
