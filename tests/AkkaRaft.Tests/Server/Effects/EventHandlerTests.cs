using System.Collections.Concurrent;
using Akka.Actor;
using AkkaRaft.Core;

namespace AkkaRaft.Tests.Server.Effects;

public sealed class EventHandlerTests : AgendaKit
{
    private static readonly TimeSpan Long = TimeSpan.FromMinutes(5);

    private readonly Mailer _mailer = new();

    public EventHandlerTests()
        : base("akka-raft { event-retention = 1KiB, max-event-backlog = 4KiB }")
    {
        AddEventHandler("mail", _mailer);
        AllowExceptions<IOException>();
    }

    [Fact]
    public async Task A_new_leader_continues_where_the_old_one_was_and_a_replay_sends_nothing()
    {
        await Announce("a", "b");
        await AwaitHandler(status => status.Position == 2);

        await Crash(await AwaitLeader());
        await Announce("c");
        await AwaitHandler(status => status.Position == 3);

        Assert.Equal(["a", "b", "c"], _mailer.Texts);
    }

    [Fact]
    public async Task A_handler_that_fails_is_reported_and_gets_the_same_id_until_it_succeeds()
    {
        _mailer.Refuses = "b";
        await Announce("a", "b", "c");
        await AwaitHandler(status => status is { Position: 1, FailedPosition: 2, Backlog: 2 });
        var problem = Assert.Single(Status(await AwaitLeader()).Problems);
        Assert.Contains("IOException: The mail server is down", problem.Description);
        Assert.Contains("akkaraft handler skip mail 2", problem.Description);

        await CompactLogs();
        await RestartAll();
        _mailer.Refuses = null;
        await AwaitHandler(status => status is { Position: 3, Error: null });

        Assert.Equal(["a", "b", "c"], _mailer.Texts);
        Assert.Equal(3, _mailer.Ids.Distinct().Count());
        Assert.Empty(Status(await AwaitLeader()).Problems);
    }

    [Fact]
    public async Task An_operator_can_skip_only_the_next_event()
    {
        _mailer.Refuses = "a";
        await Announce("a", "b");
        await AwaitHandler(status => status.FailedPosition == 1);

        var refusal = await Assert.ThrowsAsync<AdministrationRejectedException>(() => Await(Client.SkipEventAsync("mail", 2)));
        Assert.Equal("the next event of 'mail' is 1, not 2", refusal.Detail);
        await Await(Client.SkipEventAsync("mail", 1));

        await AwaitHandler(status => status.Position == 2);
        Assert.Equal(["b"], _mailer.Texts);
    }

    [Fact]
    public async Task Attempts_are_counted_for_each_event_and_a_new_leader_counts_from_one()
    {
        _mailer.Refuses = "a";
        await Announce("a", "b");
        await Await(() => _mailer.Attempts.Count == 3, "three attempts");

        await Crash(await AwaitLeader());
        await Await(() => _mailer.Attempts.Count == 4, "the next leader's attempt");
        _mailer.Refuses = null;
        await AwaitHandler(status => status.Position == 2);

        Assert.Equal([("a", 1), ("a", 2), ("a", 3), ("a", 1), ("a", 2), ("b", 1)], _mailer.Attempts);
    }

    [Fact]
    public async Task A_full_backlog_rejects_commands_and_drops_nothing()
    {
        var accepted = await FillBacklog();

        _mailer.Refuses = null;
        await AwaitHandler(status => status.Backlog == 0);
        await Announce("again");
        await AwaitHandler(status => status.Backlog == 0);

        Assert.Equal([.. accepted, "again"], _mailer.Texts);
    }

    [Fact]
    public async Task A_handler_that_proposes_through_the_servers_actor_recovers_from_a_full_backlog()
    {
        await FillBacklog();
        var server = RaftOf(await AwaitLeader());

        _mailer.Sends = async () => Assert.IsType<Raft.Committed>(await server.Ask<Raft.Reply>(new Raft.Propose(new Forget("it"))));
        _mailer.Refuses = null;

        await AwaitHandler(status => status.Backlog == 0);
    }

    [Fact]
    public async Task A_handler_that_is_a_minute_behind_is_a_problem_until_it_has_caught_up()
    {
        var sent = new TaskCompletionSource();
        _mailer.Sends = () => sent.Task;
        await Announce("a");
        var leader = await AwaitLeader();

        await Advance(TimeSpan.FromSeconds(55));
        Assert.Empty(Status(leader).Problems);
        await Advance(TimeSpan.FromSeconds(10));
        var problem = Assert.Single(Status(leader).Problems);
        Assert.Equal("EventHandlerLags", $"{problem.Kind}");
        Assert.Contains("akka-raft.max-event-delay", problem.Description);

        sent.SetResult();
        await AwaitHandler(status => status.Backlog == 0);
        Assert.Empty(Status(leader).Problems);
    }

    [Fact]
    public async Task Removing_a_handler_frees_its_backlog()
    {
        await FillBacklog();

        await Await(Client.RemoveEventHandlerAsync("mail"));

        await Announce("again");
        Assert.Empty(Status(await AwaitLeader()).EventHandlers);
    }

    private async Task<List<string>> FillBacklog()
    {
        _mailer.Refuses = "0";
        List<string> accepted = [];
        var refusal = await Assert.ThrowsAsync<ProposalRejectedException>(async () =>
        {
            for (var i = 0; i < 100; i++)
            {
                await Announce($"{i}");
                accepted.Add($"{i}");
            }
        });

        Assert.Equal(RejectionReason.EventBacklog, refusal.Reason);
        Assert.Equal($"the event handler 'mail' has {accepted.Count} events to handle", refusal.Detail);
        return accepted;
    }

    private async Task AwaitHandler(Func<EventHandlerStatus, bool> condition)
    {
        var leader = await AwaitLeader();
        await Await(() => Status(leader).EventHandlers is [var handler] && condition(handler), "the handler", Long);
    }

    private sealed class Mailer : IRaftEventHandler<Announced>
    {
        private volatile string? _refuses;

        public ConcurrentQueue<string> Texts { get; } = [];

        public ConcurrentQueue<string> Ids { get; } = [];

        public ConcurrentQueue<(string Text, int Attempt)> Attempts { get; } = [];

        public string? Refuses
        {
            get => _refuses;
            set => _refuses = value;
        }

        public Func<Task> Sends { get; set; } = () => Task.CompletedTask;

        public Task HandleAsync(Published<Announced> published, CancellationToken cancellationToken)
        {
            Ids.Enqueue(published.Id);
            Attempts.Enqueue((published.Event.Text, published.Attempt));
            if (published.Event.Text == Refuses)
            {
                throw new IOException("The mail server is down.");
            }

            Texts.Enqueue(published.Event.Text);
            return Sends();
        }
    }
}
