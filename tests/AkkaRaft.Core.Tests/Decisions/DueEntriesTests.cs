using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Core.Tests.Harness;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests.Decisions;

/// <summary>The entries that a leader appends by itself.</summary>
public class DueEntriesTests
{
    private static readonly DateTime Noon = new(2030, 1, 1, 12, 0, 0, DateTimeKind.Utc);

    [Fact]
    public void A_timer_sets_the_alarm_and_fires_with_the_time_of_the_leader()
    {
        var scene = Leader(new StateMachineProfile { UsesTime = true });
        var waiting = new Applied(scene.Now, I(1)) { State = new StateSummary { FirstDue = Noon.AddMilliseconds(30) } };

        Assert.Equal([new SetTimer(RaftTimer.Deadline, TimeSpan.FromMilliseconds(30))], scene.Core.Step(waiting, Noon));

        scene.Pass(30);
        var fired = Assert.Single(Entries(scene.Core.Step(new TimerElapsed(scene.Now, RaftTimer.Deadline), Noon.AddMilliseconds(30))));
        Assert.Equal((FireTimer.Instance, Noon.AddMilliseconds(30)), (fired.Payload, fired.Time));
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(3600, 1)]
    public void A_state_machine_that_uses_no_time_gets_the_majoritys_time_in_its_log_and_no_warning(int secondsAhead, int recorded)
    {
        var scene = Leader(new StateMachineProfile());
        foreach (var member in new[] { S2, S3 })
        {
            var reply = new AppendEntriesReply(member, S1, T(2), 1, true, I(1), I(0), I(0), T(0)) { Clock = Noon };
            scene.Core.Step(new MessageReceived(scene.Now, reply), Noon);
        }

        var proposal = new Propose(scene.Now, [new Proposal(R(1), Put("blue"), Forwarded: false)]);
        var appended = Assert.Single(Entries(scene.Core.Step(proposal, Noon.AddSeconds(secondsAhead))));

        Assert.Equal(Noon.AddSeconds(recorded), appended.Time);
        Assert.Equal(TimeSpan.Zero, scene.Server.ClockLag);
    }

    [Fact]
    public void Each_kind_is_appended_once_however_many_inputs_arrive_during_a_transfer_and_before_it_is_applied()
    {
        var scene = Leader(new StateMachineProfile { EventHandlers = ["mail"], LatestVersion = 2, ActivatesVersions = true });
        var state = new StateSummary { FirstDue = default(DateTime), NeedsTime = true, SessionDeadlines = new(TimeSpan.Zero, null) };
        List<RaftEffect> effects = [.. scene.Transfer(1, S2), .. scene.Step(new Applied(scene.Now, I(1)) { State = state })];

        for (var heartbeat = 0; heartbeat < 40; heartbeat++)
        {
            effects.AddRange([.. scene.HeartbeatTimeout(), .. scene.Accept(S2, 1), .. scene.Accept(S3, 1)]);
            effects.AddRange([.. SupportsVersion(scene, S2), .. SupportsVersion(scene, S3)]);
        }

        var kinds = Entries(effects).Select(entry => entry.Payload is TimeEntry time ? $"{time.Part}" : entry.Payload.GetType().Name);
        Assert.Equal(["ActivateVersion", "FireTimer", "HandlerChange", "Sessions", "StateMachine"], kinds.Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData(3, true)]
    [InlineData(4, false)]
    public void Neither_a_leader_nor_an_operator_activates_rules_while_voters_are_missing(int minVoters, bool isActivated)
    {
        var profile = new StateMachineProfile { LatestVersion = 2, MinVotersForActivation = minVoters };
        var automatic = Leader(profile with { ActivatesVersions = true });
        var manual = Leader(profile);
        automatic.Apply();
        manual.Step(new SubmitAdminEntry(manual.Now, R(1), new ActivateVersion(2)));

        List<RaftEffect> ofLeader = [.. SupportsVersion(automatic, S2), .. SupportsVersion(automatic, S3)];
        List<RaftEffect> ofOperator = [.. SupportsVersion(manual, S2), .. SupportsVersion(manual, S3)];

        Assert.Equal(isActivated, Entries(ofLeader).Any(entry => entry.Payload is ActivateVersion));
        Assert.Equal(isActivated, Entries(ofOperator).Any(entry => entry.Payload is ActivateVersion));
        Assert.Equal(!isActivated, ofOperator.OfType<Reply>().Any(reply => $"{reply}".Contains("there are only 3 of 4 voters")));
    }

    [Fact]
    public void An_activation_is_in_progress_from_the_question_until_its_entry_is_applied()
    {
        var scene = Leader(new StateMachineProfile { LatestVersion = 2, ActivatesVersions = true });
        scene.Apply();
        Assert.True(scene.Server.IsActivatingVersion);

        SupportsVersion(scene, S2);
        SupportsVersion(scene, S3);
        LeadFor(scene, seconds: 2);
        scene.Accept(S2, 2);
        scene.DiskCatchesUp();
        Assert.True(scene.Server.IsActivatingVersion);

        scene.Step(new Applied(scene.Now, I(2)) { State = new StateSummary { StateMachineVersion = 2 } });
        Assert.False(scene.Server.IsActivatingVersion);
    }

    [Fact]
    public void No_activation_is_in_progress_once_a_member_lacks_the_rules_or_stays_silent()
    {
        var profile = new StateMachineProfile { LatestVersion = 2, ActivatesVersions = true };
        var (refused, ignored) = (Leader(profile), Leader(profile));
        refused.Apply();
        ignored.Apply();

        SupportsVersion(refused, S2, version: 1);
        LeadFor(ignored, seconds: 1);

        Assert.False(refused.Server.IsActivatingVersion);
        Assert.Equal((RaftRole.Leader, false), (ignored.Server.Role, ignored.Server.IsActivatingVersion));
    }

    [Fact]
    public void Handlers_are_registered_before_the_first_command()
    {
        var scene = Leader(new StateMachineProfile { EventHandlers = ["mail"] });

        var payloads = Entries(scene.Propose(1)).Select(entry => entry.Payload);

        Assert.Equal([new HandlerChange("mail", HandlerAction.Register), Put("value 1")], payloads);
    }

    [Fact]
    public void A_server_that_is_stopping_fires_no_timer()
    {
        var running = Leader(new StateMachineProfile());
        var stopping = Leader(new StateMachineProfile());
        var due = new Applied(running.Now, I(1)) { State = new StateSummary { FirstDue = default(DateTime) } };
        stopping.Step(new Stopping(stopping.Now));

        Assert.Empty(stopping.Step(due));
        Assert.Equal(FireTimer.Instance, Assert.Single(Entries(running.Step(due))).Payload);
    }

    [Theory]
    [InlineData(ClusterFormat.EventExpiry, 7, 0, true)]
    [InlineData(ClusterFormat.EventExpiry, 6, 0, false)]
    [InlineData(ClusterFormat.EventExpiry, 6, 365, false)]
    [InlineData(ClusterFormat.EventExpiry, 8, -365, true)]
    [InlineData(ClusterFormat.Base, 7, 0, false)]
    public void Events_expire_by_the_majoritys_clock_once_all_members_read_the_entry(int format, int daysOld, int daysAhead, bool expires)
    {
        var scene = Leader(new StateMachineProfile { UsesTime = true, MaxEventAge = TimeSpan.FromDays(7) }, format);
        var state = new StateSummary { OldestHandledEventAt = Noon.AddDays(-daysOld), LastEvent = 9 };
        List<RaftEffect> effects = [];

        for (var tenth = 0; tenth < 620; tenth++)
        {
            var clock = Noon.AddSeconds(tenth / 10.0);
            RaftInput[] inputs =
            [
                new TimerElapsed(scene.Now, RaftTimer.Heartbeat), Reply(S2, clock, tenth + 2), Reply(S3, clock, tenth + 2),
                new Applied(scene.Now, I(1)) { State = state },
            ];
            effects.AddRange(inputs.SelectMany(input => scene.Core.Step(input, clock.AddDays(daysAhead))));
            scene.Pass(100);
        }

        Assert.Equal(expires ? [9] : [], Entries(effects).Select(entry => ((ExpireEvents)entry.Payload).UpTo));

        MessageReceived Reply(ServerId member, DateTime clock, long round) =>
            new(scene.Now, new AppendEntriesReply(member, S1, T(2), round, true, I(1), I(0), I(0), T(0)) { Clock = clock });
    }

    private static Scene Leader(StateMachineProfile profile, int format = ClusterFormat.Base)
    {
        var members = Members(3) with { Format = format };
        var scene = new Scene(Disk(members, term: 1), WithoutNotices with { PreVote = false }, stateMachine: profile);
        scene.ElectionTimeout();
        scene.DiskCatchesUp();
        scene.Receive(new RequestVoteReply(S2, S1, T(2), Granted: true));
        scene.DiskCatchesUp();
        scene.Accept(S2, 1);
        scene.Accept(S3, 1);
        return scene;
    }

    private static void LeadFor(Scene scene, int seconds)
    {
        var end = scene.Now + TimeSpan.FromSeconds(seconds);
        while (scene.Now < end)
        {
            scene.HeartbeatTimeout();
            scene.Accept(S2, 1);
        }
    }

    private static IReadOnlyList<RaftEffect> SupportsVersion(Scene scene, ServerId member, int version = 2) =>
        scene.Step(new ReportReceived(scene.Now, new StateReport(member, S1, 0, I(1), I(0), version, WantsReply: false)));

    private static IEnumerable<LogEntry> Entries(IEnumerable<RaftEffect> effects) =>
        effects.Written<EntriesAppended>().SelectMany(written => written.Entries);
}
