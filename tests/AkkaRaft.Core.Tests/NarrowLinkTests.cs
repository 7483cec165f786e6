using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Tests.Harness;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests;

/// <summary>A leader that is sending is a live leader.</summary>
public class NarrowLinkTests
{
    private const int Megabyte = 1_000_000;

    [Theory]
    [InlineData(10, Megabyte, 4)]
    [InlineData(40, 1_500_000, 4)]
    [InlineData(1, Megabyte, 1)]
    [InlineData(10, 20_000, 200)]
    [InlineData(10, 2_000, 2_000)]
    public void Slow_entries_depose_nobody_are_sent_once_and_fill_the_link(double megabits, int bytes, int count)
    {
        var cluster = new NarrowCluster(megabits);
        var commands = Enumerable.Range(0, count).Select(seed => Value(bytes, seed)).ToList();

        commands.ForEach(cluster.Propose);
        var took = cluster.RunUntil(() => cluster.Applied.Count == 3 * count);

        Assert.Equal(0, cluster.Campaigns);
        Assert.All(cluster.Applied.GroupBy(each => each.Server), server => Assert.Equal(commands, server.Select(each => each.Payload)));
        Assert.Equal(2L * count * bytes, cluster.SentBytes);
        Assert.InRange(8 * cluster.SentBytes / took.TotalMicroseconds, 0.9 * megabits, megabits);
    }

    [Fact]
    public void A_command_of_a_session_arrives_whole()
    {
        var cluster = new NarrowCluster(10);
        var command = new SessionCommand(new SessionId(7), Sequence: 3, Acknowledged: 2, Value(Megabyte));

        cluster.Propose(command);
        cluster.RunUntil(() => cluster.Applied.Count == 3);

        Assert.All(cluster.Applied, each => Assert.Equal(command, each.Payload));
    }

    [Fact]
    public void A_link_that_becomes_narrow_deposes_nobody()
    {
        var cluster = new NarrowCluster(1000);
        cluster.Propose(Value(Megabyte));
        cluster.RunUntil(() => cluster.Applied.Count == 3);

        cluster.MegabitsPerSecond = 10;
        cluster.Propose(Value(Megabyte));
        cluster.RunUntil(() => cluster.Applied.Count == 6);

        Assert.Equal(0, cluster.Campaigns);
    }

    [Fact]
    public void A_read_does_not_wait_for_a_slow_entry()
    {
        var cluster = new NarrowCluster(10);
        cluster.Propose(Value(2 * Megabyte));
        cluster.RunUntil(() => cluster.SentBytes > Megabyte);

        cluster.Read();
        var took = cluster.RunUntil(() => cluster.ReadsServedAt.Count == 1);

        Assert.Empty(cluster.Applied);
        Assert.InRange(took, TimeSpan.Zero, NarrowCluster.Options.ElectionTimeoutMin);
    }

    [Fact]
    public void A_leader_that_freezes_in_the_middle_of_an_entry_is_replaced_within_an_election_timeout_of_its_last_part()
    {
        var cluster = new NarrowCluster(10);
        cluster.Propose(Value(2 * Megabyte));
        cluster.RunUntil(() => cluster.SentBytes > Megabyte);

        cluster.Frozen = cluster.Leader;
        var took = cluster.RunUntil(() => cluster.HasNewLeader);

        Assert.InRange(took, TimeSpan.Zero, NarrowCluster.Options.ElectionTimeoutMax + (NarrowCluster.Options.ElectionTimeoutMin / 2));
        Assert.Empty(cluster.Applied);
    }

    [Fact]
    public void A_leader_whose_parts_get_no_replies_steps_down()
    {
        var cluster = new NarrowCluster(10);
        cluster.Drops = message => message.To == cluster.Leader;

        cluster.Propose(Value(2 * Megabyte));
        var took = cluster.RunUntil(() => cluster.Campaigns > 0);

        Assert.InRange(took, TimeSpan.Zero, NarrowCluster.Options.ElectionTimeoutMax);
    }

    [Fact]
    public void An_entry_arrives_whole_although_parts_and_receipts_are_lost()
    {
        var cluster = new NarrowCluster(100);
        var random = new Random(1);
        var command = Value(Megabyte);
        cluster.Drops = _ => random.Next(10) == 0;

        cluster.Propose(command);
        cluster.RunUntil(() => cluster.Applied.Count == 3);

        Assert.All(cluster.Applied, each => Assert.Equal(command, each.Payload));
    }

    [Fact]
    public void Parts_of_two_terms_are_never_joined()
    {
        var scene = Scene.FollowerOf(S2, term: 1);
        var former = new LogEntry(I(1), T(1), Put("aabb"));
        var later = new LogEntry(I(1), T(2), Put("ccdd"));

        scene.Receive(scene.Append(S2, 0, 0, Nothing) with { Part = EntryPart.Of(former, offset: 0, maxBytes: 2) });
        scene.Receive(scene.Append(S2, 0, 0, Nothing, term: 2) with { Part = EntryPart.Of(later, offset: 2, maxBytes: 2) });

        Assert.Equal(I(0), scene.Server.LastLogIndex);
    }

    [Fact]
    public void A_slow_disk_is_not_taken_for_a_narrow_link()
    {
        Assert.InRange(TimeFor(ClusterFormat.Latest), TimeSpan.Zero, 1.1 * TimeFor(ClusterFormat.Base));

        static TimeSpan TimeFor(int format)
        {
            var cluster = new NarrowCluster(1000, format) { Sync = TimeSpan.FromMilliseconds(500) };
            for (var i = 0; i < 200; i++)
            {
                cluster.Propose(Value(20_000));
            }

            return cluster.RunUntil(() => cluster.Applied.Count == 600);
        }
    }

    [Fact]
    public void Small_entries_need_no_more_messages_than_an_older_build_gets()
    {
        Assert.Equal(MessagesFor(ClusterFormat.Base), MessagesFor(ClusterFormat.Latest));

        static int MessagesFor(int format)
        {
            var cluster = new NarrowCluster(1000, format);
            for (var i = 1; i <= 1000; i++)
            {
                cluster.Propose(Value(256));
                cluster.RunUntil(() => cluster.Applied.Count(each => each.Server == cluster.Leader) > i - 16);
            }

            return cluster.Sent.Count;
        }
    }

    [Fact]
    public void An_older_build_gets_whole_entries()
    {
        var cluster = new NarrowCluster(1000, ClusterFormat.Base);

        cluster.Propose(Value(Megabyte));
        cluster.RunUntil(() => cluster.Applied.Count == 3);

        Assert.DoesNotContain(cluster.Sent, message => message is AppendEntries { Part: not null } or AppendEntries { Position: not 0 });
    }

    private static Command Value(int bytes, int seed = 0)
    {
        var data = new byte[bytes];
        new Random(seed).NextBytes(data);
        return new Command(1, "put", data);
    }
}
