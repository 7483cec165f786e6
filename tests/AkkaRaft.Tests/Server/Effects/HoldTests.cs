using System.Collections.Concurrent;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;

namespace AkkaRaft.Tests.Server.Effects;

/// <summary>A cluster whose log ends with a hold, as after a restore. AkkaRaft.EndToEnd tests the restores themselves.</summary>
public sealed class HoldTests : AgendaKit
{
    private readonly Mailer _mailer = new();

    public HoldTests()
        : base("akka-raft { max-event-backlog = 4KiB, max-event-delay = 2s }") => AddEventHandler("mail", _mailer);

    [Fact]
    public async Task Nothing_acts_before_the_release_in_spite_of_failovers_snapshots_and_restarts()
    {
        await HoldWithPendingWork();
        await Announce("new");
        var former = await AwaitLeader();
        await Crash(former);
        await AwaitLeader();
        await Restart(former);
        await AwaitMembers();
        await CompactLogs();
        await RestartAll();
        await Advance(TimeSpan.FromSeconds(3));

        Assert.Empty(_mailer.Events);
        Assert.Empty(await Rings());
        Assert.All(Members, server => Assert.Equal(ProblemKind.Held, Assert.Single(Status(server).Problems).Kind));

        await Await(Client.ReleaseHoldAsync());
        await AwaitMembers();

        Assert.Equal([new Announced("pending"), new Announced("new"), Assert.Single(await Rings())], _mailer.Events);
        Assert.All(Members, server => Assert.Empty(Status(server).Problems));
    }

    [Fact]
    public async Task A_new_member_gets_the_hold_with_its_snapshot()
    {
        await HoldWithPendingWork();
        await CompactLogs();
        var added = Servers[3];

        await Await(Client.AddMemberAsync(added, AddressOf(added)));
        await Await(() => Status(added) is { PendingTimers: 1, Learners.Count: 0, IsChangingMembers: false }, "the promotion");
        await Lead(added);
        await AwaitMembers();

        Assert.Equal(ProblemKind.Held, Assert.Single(Status(added).Problems).Kind);
        Assert.Empty(_mailer.Events);
        Assert.Empty(await Rings());
    }

    [Fact]
    public async Task A_full_backlog_names_the_hold()
    {
        await HoldWithPendingWork();

        var refusal = await Assert.ThrowsAsync<ProposalRejectedException>(() => Announce(Enumerable.Repeat("more", 100)));

        Assert.Equal(RejectionReason.EventBacklog, refusal.Reason);
        Assert.Contains("event handlers and timers are held", refusal.Message);
        Assert.Contains("akkaraft release", refusal.Message);
    }

    [Fact]
    public async Task A_release_without_a_hold_changes_nothing_and_a_client_cannot_begin_one()
    {
        await Await(Client.ReleaseHoldAsync());
        await Assert.ThrowsAnyAsync<RaftRequestException>(() => Await(Client.CallAsync(new ProposeRequest(HoldChange.Hold), default)));

        await Announce("a");
        await AwaitMembers();

        Assert.Equal([new Announced("a")], _mailer.Events);
    }

    /// <summary>Restarts the cluster with a hold, an event that is not handled, and a timer that is overdue.</summary>
    private async Task HoldWithPendingWork()
    {
        _mailer.IsStuck = true;
        await Announce("pending");
        await Remind("tea", Minute);
        await AwaitMembers();
        foreach (var server in Members)
        {
            await Crash(server);
            var journal = Journal(server);
            journal.Prepare([new EntriesAppended([new LogEntry(journal.LastIndex.Next, journal.CurrentTerm, HoldChange.Hold)])]);
        }

        _mailer.IsStuck = false;
        await FastForward(2 * Minute);
        foreach (var server in Members)
        {
            await Restart(server);
        }
    }

    private sealed class Mailer : IRaftEventHandler<AgendaEvent>
    {
        public bool IsStuck { get; set; }

        public ConcurrentQueue<AgendaEvent> Events { get; } = new();

        public Task HandleAsync(Published<AgendaEvent> published, CancellationToken cancellationToken)
        {
            if (IsStuck)
            {
                return new TaskCompletionSource().Task.WaitAsync(cancellationToken);
            }

            Events.Enqueue(published.Event);
            return Task.CompletedTask;
        }
    }
}
