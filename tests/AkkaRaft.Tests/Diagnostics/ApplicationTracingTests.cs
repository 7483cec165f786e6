using System.Collections.Concurrent;
using System.Diagnostics;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.Testing;
using AkkaRaft.Tests.Server.Effects;

namespace AkkaRaft.Tests.Diagnostics;

/// <summary>A trace names the application's commands, queries and events.</summary>
public sealed class ApplicationTracingTests : AgendaKit
{
    private readonly Mailer _mailer = new();

    public ApplicationTracingTests() => AddEventHandler("mail", _mailer);

    [Fact]
    public async Task A_query_has_a_span_of_its_name_that_also_shows_a_failure()
    {
        await AwaitLeader();
        using var trace = new RecordedTrace();

        await Rings();
        await Assert.ThrowsAsync<QueryFailedException>(() => Await(Client.QueryAsync<string>((object)new AllRings())));

        var spans = trace["raft.query AllRings"];
        Assert.Equal([ActivityStatusCode.Unset, ActivityStatusCode.Error], spans.Select(span => span.Status));
        Assert.All(spans, span => Assert.Equal(trace.Caller.SpanId, span.ParentSpanId));
    }

    [Fact]
    public async Task Each_attempt_of_a_handler_runs_in_a_child_span_of_the_command_that_published_the_event()
    {
        AllowExceptions<IOException>();
        await Announce("untraced");
        await Await(() => _mailer.Spans.Count == 2, "the first event");
        using var trace = new RecordedTrace();

        await Announce("traced");

        await Await(() => trace["raft.handle Announced"].Count == 2, "a failed and a successful attempt");
        var attempts = trace["raft.handle Announced"];
        var applied = Assert.Single(trace["raft.apply Announce"]);
        Assert.Single(trace["raft.propose Announce"]);
        Assert.Equal(attempts, _mailer.Spans.Skip(2));
        Assert.Equal([ActivityStatusCode.Error, ActivityStatusCode.Unset], attempts.Select(span => span.Status));
        Assert.All(attempts, span => Assert.Equal((applied.SpanId, "mail"), (span.ParentSpanId, span.GetTagItem("raft.handler.name"))));
    }

    [Fact]
    public void Only_the_latest_commands_are_remembered()
    {
        var origins = new EventOrigins();
        var span = new ActivityContext(ActivityTraceId.CreateRandom(), ActivitySpanId.CreateRandom(), ActivityTraceFlags.Recorded);

        for (var index = 1; index <= EventOrigins.MaxCommands + 1; index++)
        {
            origins.Add(new LogIndex(index), span);
        }

        Assert.Equal((default, span), (origins.Of(new LogIndex(1)), origins.Of(new LogIndex(2))));
    }

    /// <summary>Fails at every other attempt.</summary>
    private sealed class Mailer : IRaftEventHandler<Announced>
    {
        public ConcurrentQueue<Activity?> Spans { get; } = [];

        public Task HandleAsync(Published<Announced> published, CancellationToken cancellationToken)
        {
            Spans.Enqueue(Activity.Current);
            return Spans.Count % 2 == 1 ? throw new IOException("The mail server is down.") : Task.CompletedTask;
        }
    }
}
