using AkkaRaft.Core;
using AkkaRaft.Core.Messages;
using AkkaRaft.TestKit;
using AkkaRaft.Tests.Client;

namespace AkkaRaft.Tests.Server.Requests;

/// <summary>Reads at each consistency level, on the servers that receive them.</summary>
public sealed class ReadTests() : RaftTestKit(stateMachine: () => new Counter())
{
    [Fact]
    public async Task Any_server_answers_a_linearizable_read_from_its_own_state()
    {
        using var client = CreateClient();
        await Await(client.ProposeAsync<long>(5L));

        foreach (var contact in ContactPoints)
        {
            Assert.Equal(5, await Await(client.QueryAsync<long>("value", Consistency.LinearizableLocal, contact)));
        }

        Assert.NotEmpty(Network.Captured<ReadIndexRequest>());
    }

    [Fact]
    public async Task A_server_that_is_cut_off_answers_no_linearizable_read_and_none_that_must_be_fresh()
    {
        using var client = CreateClient();
        var cutOff = await CutOffFollower(client);

        var linearizable = client.QueryAsync<long>("value", Consistency.LinearizableLocal, cutOff);
        var fresh = client.QueryAsync<long>("value", Consistency.Stale(TimeSpan.FromMilliseconds(200)), cutOff);

        Assert.NotNull((await Fails(linearizable)).Reason);
        Assert.NotNull((await Fails(fresh)).Reason);
    }

    [Fact]
    public async Task A_read_that_may_be_stale_is_answered_by_any_server()
    {
        using var client = CreateClient();
        await Await(client.ProposeAsync<long>(5L));
        await Advance(TimeSpan.FromSeconds(1));

        foreach (var contact in ContactPoints)
        {
            Assert.Equal(5, await Await(client.QueryAsync<long>("value", Consistency.Stale(TimeSpan.FromMilliseconds(200)), contact)));
        }
    }

    [Fact]
    public async Task A_client_reads_its_own_write_on_another_server_and_waits_for_one_that_is_behind()
    {
        using var client = CreateClient();
        var cutOff = await CutOffFollower(client);
        var written = await Await(client.ProposeAsync<long>(2L));

        var refused = await Fails(client.QueryAsync<long>("value", Consistency.AtIndex(written.Index), cutOff));
        Network.Heal();
        var read = await Await(client.QueryAsync<long>("value", Consistency.AtIndex(written.Index), cutOff));

        Assert.Equal(RejectionReason.NotCaughtUp, refused.Reason);
        Assert.Contains("has not applied the requested index", refused.Message);
        Assert.Equal(7, read);
    }

    [Fact]
    public async Task Without_a_contact_point_another_server_is_tried_if_one_cannot_answer()
    {
        using var client = CreateClient();
        await CutOffFollower(client);

        for (var i = 0; i < 5; i++)
        {
            Assert.Equal(5, await Await(client.QueryAsync<long>("value", Consistency.LinearizableLocal)));
        }
    }

    [Fact]
    public async Task A_server_without_a_quorum_answers_a_read_with_unbounded_staleness()
    {
        using var client = CreateClient();
        var cutOff = await CutOffFollower(client);
        await Await(client.ProposeAsync<long>(2L));
        await Advance(TimeSpan.FromSeconds(10));

        Assert.Equal(5, await Await(client.QueryAsync<long>("value", Consistency.Local, cutOff)));
    }

    private async Task<string> CutOffFollower(RaftClient client)
    {
        await Await(client.ProposeAsync<long>(5L));
        await AwaitConvergence();
        var leader = await AwaitLeader();
        var follower = Servers.First(server => server != leader);
        Network.Isolate(follower);
        await Advance(TimeSpan.FromSeconds(1));
        return ContactPoints[Servers.ToList().IndexOf(follower)];
    }

    private async Task<QueryFailedException> Fails(Task task)
    {
        await Await(() => task.IsCompleted, "a client's request to end");
        return await Assert.ThrowsAsync<QueryFailedException>(() => task);
    }
}
