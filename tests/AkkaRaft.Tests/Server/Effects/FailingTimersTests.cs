using System.Text.Json.Serialization;
using AkkaRaft.Core;
using AkkaRaft.Core.Messages;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Server.Effects;

/// <summary>Many timers are due at once, and throw. The state is mutable, so each failure costs a rebuild.</summary>
public sealed class FailingTimersTests : RaftTestKit
{
    private const int Count = 20;

    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(400);

    /// <summary>The entries at which a timer has thrown.</summary>
    private readonly HashSet<LogIndex> _failures;

    public FailingTimersTests() : this([])
    {
    }

    private FailingTimersTests(HashSet<LogIndex> failures) : base(stateMachine: () => new Alarms(failures), snapshots: true)
    {
        _failures = failures;
        AllowExceptions<InvalidOperationException>();
    }

    private RaftClient Client => field ??= CreateClient();

    [Theory]
    [Trait("Lane", "nightly-throwing")]
    [InlineData(0)]
    [InlineData(100)]
    public async Task A_command_waits_for_about_one_rebuild_from_the_first_failure_on(int healthy)
    {
        await Await(Client.ProposeAsync(new Wind(healthy, Count)));

        // Rebuilds take no virtual time, so a slow network stands in for them.
        Network.Delay<AppendEntries>(TimeSpan.FromMilliseconds(5));
        List<int> waitedFor = [];
        while (_failures.Count < 2 * Count)
        {
            var before = _failures.Count;
            await Await(Client.ProposeAsync(new Note()));
            waitedFor.Add(_failures.Count - before);
        }

        Assert.InRange(waitedFor.Max(), 1, 2);
    }

    [Fact]
    [Trait("Lane", "ci")]
    public async Task Each_failure_adds_few_entries_and_healthy_timers_still_fire_once()
    {
        const int healthy = 100;
        await Await(Client.ProposeAsync(new Wind(healthy, Count)));

        await Advance(1.5 * Period);

        Assert.Equal(Count, _failures.Count);
        Assert.Equal(healthy, await Await(Client.ProposeAsync(new Note())));

        // The first round has an entry for each timer. Each failure then takes at most one more, and its decision.
        Assert.InRange(Status(await AwaitLeader()).LastLogIndex.Value, healthy + Count, 2 * (healthy + (2 * Count)));
    }

    [JsonDerivedType(typeof(Wind), "wind"), JsonDerivedType(typeof(Go), "go"), JsonDerivedType(typeof(Note), "note")]
    public abstract record AlarmCommand;

    /// <summary>Starts one-shot timers that succeed, with the periodic ones that throw in the middle of them.</summary>
    public sealed record Wind(int Healthy, int Failing) : AlarmCommand;

    public sealed record Go(bool Throws) : AlarmCommand;

    /// <summary>Returns how many timers have succeeded.</summary>
    public sealed record Note : AlarmCommand, IReturns<int>;

    private sealed class Alarms(HashSet<LogIndex> failures) : StateMachine<List<bool>, AlarmCommand, object>([])
    {
        public override (List<bool> State, object? Result) Apply(List<bool> state, AlarmCommand command)
        {
            switch (command)
            {
                case Wind(var healthy, var failing):
                    StartHealthy(0, healthy / 2);
                    for (var i = 0; i < failing; i++)
                    {
                        Timers.StartPeriodicTimer($"failing {i}", new Go(Throws: true), Period);
                    }

                    StartHealthy(healthy / 2, healthy);
                    break;
                case Go(Throws: true):
                    state.Add(true);
                    failures.Add(Index);
                    throw new InvalidOperationException("The alarm is broken.");
                case Go:
                    state.Add(false);
                    break;
            }

            return (state, command is Note ? state.Count : null);
        }

        public override object? Query(List<bool> state, object query) => state.Count;

        private void StartHealthy(int from, int to)
        {
            for (var i = from; i < to; i++)
            {
                Timers.StartSingleTimer($"healthy {i}", new Go(Throws: false), Period);
            }
        }
    }
}
