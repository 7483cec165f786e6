using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Core.Tests.Harness;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests;

/// <summary>A server that detects a violated invariant stops and reports the details, in Release builds too.</summary>
public class InvariantTests
{
    [Fact]
    public void A_committed_entry_is_never_overwritten()
    {
        var scene = Scene.FollowerOf(S2, term: 2, log: [1, 1, 1]);
        scene.Receive(scene.Append(S2, 3, 1, Nothing, commit: 3));

        var broken = Assert.Throws<InvariantViolationException>(() => scene.Receive(scene.Append(S2, 1, 1, LogFrom(2, 2))));

        Assert.Equal(
            "s1 has acknowledged writes that the other members have lost: it has the committed entries up to 3, but entry 2 of the leader"
                + " s2 contradicts them",
            broken.Message);
    }

    [Fact]
    public void A_restarted_follower_keeps_what_it_has_applied_from_entries_from_snapshots_and_from_a_second_leader_of_its_term()
    {
        Func<Scene, RaftMessage>[] messages =
        [
            scene => scene.Append(S2, 1, 1, LogFrom(2, 3)),
            scene => scene.Append(S2, 2, 3, Nothing),
            scene => scene.Append(S2, 2, 2, [new LogEntry(I(3), T(2), Put("another"))]),
            _ => new InstallSnapshot(S2, S1, T(3), Snapshot(2, 3, Members(3)), 0, new byte[1], 1),
        ];

        Assert.All(messages, message =>
        {
            var scene = Restarted(applied: new Promise(T(2), I(3)));
            Assert.True(Assert.Throws<InvariantViolationException>(() => scene.Receive(message(scene))).IsLostWrite);
        });
    }

    /// <summary>Term 2 has had two leaders. The index and the term of the probe match, so no entry of that term is ever sent.</summary>
    [Fact]
    public void A_later_leaders_probe_shows_that_a_term_has_had_two_leaders()
    {
        var leader = Scene.Leader(term: 3, log: [1, 2, 2]);
        var probe = leader.HeartbeatTimeout().Sent<AppendEntries>().First() with { From = S2, To = S1 };
        var alike = Scene.Follower(term: 2, log: [1, 2, 2]);
        var other = Scene.FollowerOf(S3, term: 2, log: [1, 2]);
        other.Receive(other.Append(S3, 2, 2, [new LogEntry(I(3), T(2), Put("another"))], commit: 3));

        alike.Receive(probe);

        Assert.Equal(S2, alike.Server.Leader);
        Assert.True(Assert.Throws<InvariantViolationException>(() => other.Receive(probe)).IsLostWrite);
    }

    /// <summary>The follower still stops: its former leader may have committed the entry, and answered a client.</summary>
    [Theory]
    [InlineData(3, "s1 has acknowledged writes that the other members have lost")]
    [InlineData(2, "s1 may have acknowledged writes that the other members lack")]
    public void A_probe_that_differs_reports_a_loss_only_at_an_entry_that_is_known_to_be_committed(int commit, string verdict)
    {
        var leader = Scene.Leader(term: 3, log: [1, 2, 2]);
        var probe = leader.HeartbeatTimeout().Sent<AppendEntries>().First() with { From = S2, To = S1 };
        var follower = Scene.FollowerOf(S3, term: 2, log: [1, 2]);
        follower.Receive(follower.Append(S3, 2, 2, [new LogEntry(I(3), T(2), Put("another"))], commit: commit));

        var stop = Assert.Throws<InvariantViolationException>(() => follower.Receive(probe));

        Assert.StartsWith(verdict, stop.Message);
        Assert.True(stop.IsLostWrite);
    }

    /// <summary>If the hash changed, a rolling upgrade would make healthy followers stop.</summary>
    [Fact]
    public void The_hash_of_a_probed_entry_is_the_same_in_every_release()
    {
        var command = new Command(1, "m", new byte[2000]);
        EntryPayload[] payloads =
        [
            command,
            new SessionCommand(new SessionId(7), Sequence: 3, Acknowledged: 2, command),
            new OpenSession(TimeSpan.FromMinutes(1), new SessionId(7)),
            new TimeEntry(TimedPart.Sessions, TimeSpan.FromTicks(5)),
            NoOp.Instance,
        ];

        var hashes = payloads.Select(payload => new RaftLog([new LogEntry(I(1), T(1), payload)]).HashAt(I(1), isOrdered: false));

        Assert.Equal<ulong>([0x17719c9ea6d73064, 0x057e20cc749aa448, 0x90c03658d5ec7749, 0x90c035ec15ec7709, 0xcbf29ce484222325], hashes);
    }

    [Theory]
    [InlineData("""{"Amount":12}""", """{"Amount":21}""", 0)]
    [InlineData("a", "b", 5000)]
    public void A_follower_stops_if_a_probed_command_differs_only_in_order_or_at_its_end(string own, string other, int padding)
    {
        var scene = Scene.FollowerOf(S2, log: [1]);
        scene.Receive(scene.Append(S2, 1, 1, [EntryOf(own)], commit: 2));
        AppendEntries ProbeOf(string text) => scene.Append(S2, 2, scene.Server.CurrentTerm.Value, [], commit: 2) with
        {
            PrevLogHash = new RaftLog([EntryOf(text)], I(1), T(1)).HashAt(I(2), isOrdered: true),
            IsHashOrdered = true,
        };

        scene.Receive(ProbeOf(own));

        Assert.True(Assert.Throws<InvariantViolationException>(() => scene.Receive(ProbeOf(other))).IsLostWrite);

        LogEntry EntryOf(string text) => new(I(2), scene.Server.CurrentTerm, Put(new string(' ', padding) + text));
    }

    [Fact]
    public void A_follower_that_crashed_between_applying_and_syncing_replaces_its_stale_entries()
    {
        var scene = Restarted(applied: new Promise(T(3), I(3)));

        Assert.NotEmpty(scene.Receive(scene.Append(S2, 1, 1, LogFrom(2, 3, 3))).Written<EntriesAppended>());
    }

    [Fact]
    public void There_are_no_two_leaders_in_a_term()
    {
        var follower = Scene.FollowerOf(S2, term: 2);
        Assert.Throws<InvariantViolationException>(() => follower.Receive(follower.Append(S3, 0, 0, Nothing)));

        var leader = Scene.Leader(term: 2);
        Assert.Throws<InvariantViolationException>(() => leader.Receive(leader.Append(S3, 0, 0, Nothing)));
    }

    [Fact]
    public void Nobody_acknowledges_what_was_never_sent()
    {
        var scene = Scene.SettledLeader(term: 2);

        Assert.Throws<InvariantViolationException>(() => scene.Accept(S2, 9));
    }

    [Fact]
    public void The_disk_writes_and_the_state_machine_applies_only_what_it_was_given()
    {
        var scene = Scene.SettledLeader(term: 2);

        Assert.Throws<InvariantViolationException>(() => scene.Step(new Persisted(scene.Now, 99)));
        Assert.Throws<InvariantViolationException>(() => scene.Step(new Applied(scene.Now, I(99))));
    }

    [Fact]
    public void Entries_come_without_a_gap_and_their_terms_do_not_fall()
    {
        var scene = Scene.FollowerOf(S2, term: 3, log: [2]);

        Assert.Throws<InvariantViolationException>(() => scene.Receive(scene.Append(S2, 1, 2, LogFrom(3, 3))));
        Assert.Throws<InvariantViolationException>(() => scene.Receive(scene.Append(S2, 1, 2, LogFrom(2, 1))));
        Assert.Throws<InvariantViolationException>(() => scene.Receive(scene.Append(S2, 1, 2, LogFrom(2, 9))));
    }

    private static Scene Restarted(Promise applied) => new(
        Disk(Members(3), term: 3, vote: null, 1, 2, 2),
        stateMachine: new StateMachineProfile { Mark = new AppliedMark(1, applied.Index) { Committed = applied } });
}
