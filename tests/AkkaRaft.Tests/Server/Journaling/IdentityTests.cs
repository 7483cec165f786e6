using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Server.Journaling;

/// <summary>A client belongs to one cluster, and compares terms within one history of it.</summary>
public sealed class IdentityTests() : RaftTestKit(servers: 1)
{
    private static readonly Func<object, int, Answer?> Accepts = (request, _) =>
        request is ProposeRequest { Entry: OpenSession } ? ScriptedServer.Open(3) : ScriptedServer.Accept(10);

    [Fact]
    public async Task A_client_of_a_named_cluster_uses_no_server_of_another_whatever_its_term()
    {
        var (right, wrong) = (new ScriptedCluster { Id = "right" }, new ScriptedCluster { Id = "wrong", Term = new Term(99) });
        using var client = ClientOf("right", Start("a", wrong), Start("b", right));

        await Await(client.ProposeAsync<string?>("x"));

        Assert.Empty(wrong.AskedFor);
        Assert.Equal(["right"], right.AskedFor);
    }

    [Fact]
    public async Task A_client_without_a_named_cluster_stays_with_that_of_the_first_server_that_answers()
    {
        var (first, second) = (new ScriptedCluster { Id = "first" }, new ScriptedCluster { Id = "second", Term = new Term(99) });
        var (a, b) = (Start("a", first), Start("b", second));
        using var client = ClientOf("", a);
        await Await(client.ProposeAsync<string?>("x"));

        await Await(client.StatusAsync(b));
        await Await(client.ProposeAsync<string?>("y"));

        Assert.Equal(["first", "first"], first.AskedFor);
        Assert.Empty(second.AskedFor);
    }

    [Fact]
    public async Task A_client_whose_contact_points_are_all_in_another_cluster_fails_at_once_with_both_names()
    {
        using var client = ClientOf("right", Start("a", new ScriptedCluster { Id = "wrong" }));

        var failure = await Fails<ProposalRejectedException>(client.ProposeAsync<string?>("x"));

        Assert.Equal(RejectionReason.WrongCluster, failure.Reason);
        Assert.Contains("belongs to the cluster 'wrong', not 'right'", failure.Message);
        Assert.True(Elapsed < TimeSpan.FromSeconds(1), $"It took {Elapsed}.");
    }

    [Fact]
    public async Task A_server_refuses_what_is_meant_for_another_cluster_and_names_both()
    {
        var leader = await AwaitLeader();
        var last = Status(leader).LastLogIndex;
        var request = new ProposeRequest(new Command(1, "", new byte[4])) { Id = 1 };
        RaftOf(leader).Tell(new ClientMessage([request]) { ClusterId = "another" }, TestActor);

        var answers = ExpectMsg<Answers>();

        var rejected = Assert.IsType<Rejection>(Assert.IsType<FailureAnswer>(Assert.Single(answers.Items)).Failure);
        Assert.Equal(RejectionReason.WrongCluster, rejected.Reason);
        Assert.Contains($"'{answers.ClusterId}'", rejected.Detail);
        Assert.Contains("'another'", rejected.Detail);
        Assert.Equal(last, Status(leader).LastLogIndex);
    }

    [Fact]
    public async Task A_client_that_knows_a_later_term_finds_a_restored_cluster()
    {
        var cluster = new ScriptedCluster { Id = "c", Term = new Term(6), History = 100 };
        using var client = ClientOf("c", Start("a", cluster));
        await Await(client.ProposeAsync<string?>("x"));
        Assert.Equal(100, client.History);

        (cluster.Term, cluster.History, cluster.RestoredFrom) = (new Term(2), 200, 100);
        await Await(client.ProposeAsync<string?>("y"));

        Assert.Equal(200, client.History);
        Assert.Equal(2, cluster.AskedFor.Count);
    }

    [Theory]
    [InlineData(null)]
    [InlineData(50L)]
    public async Task A_client_refuses_an_unrelated_history_until_its_own_is_back(long? restoredFrom)
    {
        var cluster = new ScriptedCluster { Id = "c", History = 100 };
        using var client = ClientOf("c", Start("a", cluster));
        await Await(client.ProposeAsync<string?>("x"));

        (cluster.History, cluster.RestoredFrom) = (200, restoredFrom);
        var write = await Fails<ProposalRejectedException>(client.ProposeAsync<string?>("y"));
        var read = await Fails<QueryFailedException>(client.QueryAsync<string?>("y", Consistency.Local));

        Assert.Equal(RejectionReason.WrongCluster, write.Reason);
        Assert.Equal((RejectionReason.WrongCluster, true), (read.Reason, read.IsFinal));
        Assert.Single(cluster.AskedFor);
        (cluster.History, cluster.RestoredFrom) = (100, null);
        await Await(client.ProposeAsync<string?>("z"));
    }

    [Theory]
    [InlineData(false, 100)]
    [InlineData(true, 200)]
    public async Task Only_a_client_that_is_part_of_a_server_follows_it_into_an_empty_cluster(bool isPartOfServer, long history)
    {
        var cluster = new ScriptedCluster { Id = "c", History = 100 };
        using var client = CreateClient(
            settings => settings with { ClusterId = "c", Home = ScriptedServer.Id, IsPartOfServer = isPartOfServer }, Start("a", cluster));
        await Await(client.QueryAsync<string?>("x"));

        cluster.History = 200;
        var read = client.QueryAsync<string?>("x");
        await Await(() => read.IsCompleted, "the read to end");

        Assert.Equal((isPartOfServer, history), (read.IsCompletedSuccessfully, client.History));
    }

    [Fact]
    public async Task A_client_that_has_read_only_locally_follows_the_second_restore_of_its_cluster()
    {
        var cluster = new ScriptedCluster { Id = "c", History = 200, RestoredFrom = 100 };
        using var client = ClientOf("c", Start("a", cluster));
        await Await(client.QueryAsync<string?>("x", Consistency.Local));
        await Advance(TimeSpan.FromMilliseconds(1));

        cluster.History = 300;
        await Await(client.QueryAsync<string?>("x", Consistency.Local));

        Assert.Equal(300, client.History);
    }

    [Fact]
    public async Task A_client_does_not_leave_a_working_history_for_a_later_one()
    {
        var (former, present) = (
            new ScriptedCluster { Id = "c", Term = new Term(6), History = 100 },
            new ScriptedCluster { Id = "c", Term = new Term(2), History = 200 });
        using var client = ClientOf("c", Start("a", former));
        await Await(client.ProposeAsync<string?>("x"));

        await Await(client.StatusAsync(Start("b", present)));
        await Await(client.ProposeAsync<string?>("y"));

        Assert.Equal(100, client.History);
        Assert.Equal(2, former.AskedFor.Count);
        Assert.Empty(present.AskedFor);
    }

    [Fact]
    public async Task A_server_refuses_a_request_for_another_history()
    {
        var leader = await AwaitLeader();
        var request = new ProposeRequest(new Command(1, "", new byte[4])) { Id = 1 };
        RaftOf(leader).Tell(new ClientMessage([request]) { History = Status(leader).History + 1 }, TestActor);

        var answer = Assert.IsType<FailureAnswer>(Assert.Single(ExpectMsg<Answers>().Items));

        Assert.Equal(RejectionReason.OtherHistory, Assert.IsType<Rejection>(answer.Failure).Reason);
    }

    [Fact]
    public async Task A_server_of_an_earlier_history_is_ignored()
    {
        var (former, present) = (
            new ScriptedCluster { Id = "c", Term = new Term(99), History = 100 },
            new ScriptedCluster { Id = "c", Term = new Term(2), History = 200 });
        using var client = ClientOf("c", Start("a", present));
        await Await(client.ProposeAsync<string?>("x"));

        await Await(client.StatusAsync(Start("b", former)));
        await Await(client.ProposeAsync<string?>("y"));

        Assert.Equal(200, client.History);
        Assert.Equal(2, present.AskedFor.Count);
        Assert.Empty(former.AskedFor);
    }

    private string Start(string name, ScriptedCluster cluster)
    {
        var server = Sys.ActorOf(ScriptedServer.PropsOf(Accepts, cluster), name);
        return $"akka://test{server.Path.ToStringWithoutAddress()}";
    }

    private RaftClient ClientOf(string clusterId, params string[] contacts) =>
        CreateClient(settings => settings with { ClusterId = clusterId, Session = false }, contacts);

    private async Task<T> Fails<T>(Task task)
        where T : Exception
    {
        await Await(() => task.IsCompleted, "a client's request to end");
        return await Assert.ThrowsAsync<T>(() => task);
    }
}
