using System.Threading.Channels;
using Akka.Actor;
using Akka.Configuration;
using AkkaRaft.Core;
using AkkaRaft.KeyValue;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.Messages;
using AkkaRaft.Wire;

namespace AkkaRaft.Tests.Client;

/// <summary>Requests of a client that was disposed, or whose actor system has terminated.</summary>
public sealed class StoppedClientTests : IAsyncLifetime
{
    private const string Nobody = "akka://stopped/user/nobody";
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    private readonly ActorSystem _system = ActorSystem.Create(
        "stopped",
        ConfigurationFactory.ParseString("akka { stdout-loglevel = OFF, loglevel = OFF, log-dead-letters = off }").WithKeyValue());

    /// <summary>Each public request of the clients, by name.</summary>
    public static TheoryData<string> Requests => [.. All.Keys];

    private static StoreRequest AnyRequest => new(new AkkaRaft.KeyValue.Proto.CheckToken());

    private static Dictionary<string, Func<KeyValueClient, Task>> All { get; } = new()
    {
        ["propose"] = store => store.RaftClient.ProposeAsync<string>(AnyRequest),
        ["query"] = store => store.RaftClient.QueryAsync<string>(AnyRequest),
        ["local query"] = store => store.RaftClient.QueryAsync<string>(AnyRequest, Consistency.Local, Nobody),
        ["status"] = store => store.RaftClient.StatusAsync(Nobody),
        ["snapshot"] = store => store.RaftClient.TakeSnapshotAsync(Nobody),
        ["form"] = store => store.RaftClient.FormClusterWithoutAsync(Nobody, [new ServerId("b")]),
        ["transfer"] = store => store.RaftClient.TransferLeadershipAsync(),
        ["member"] = store => store.RaftClient.RemoveMemberAsync(new ServerId("b")),
        ["backup"] = store => store.RaftClient.BackupAsync(Stream.Null, Nobody),
        ["set"] = store => store.SetAsync("a", "1"),
        ["get"] = store => store.GetAsync("a"),
        ["list"] = store => store.ListAsync().GetAsyncEnumerator().MoveNextAsync().AsTask(),
        ["watch"] = store => store.WatchAsync("a").GetAsyncEnumerator().MoveNextAsync().AsTask(),
        ["lease"] = store => store.LeaseAsync(TimeSpan.FromSeconds(10)),
        ["lock"] = store => store.LockAsync("a", TimeSpan.FromSeconds(10)),
        ["holder"] = store => store.HolderAsync("a"),
    };

    [Theory]
    [MemberData(nameof(Requests))]
    public async Task A_request_to_a_client_that_is_disposed_of_fails_at_once(string request)
    {
        var client = KeyValueClient.Create(_system, Nobody);
        client.Dispose();

        await Assert.ThrowsAsync<ObjectDisposedException>(() => All[request](client).WaitAsync(Deadline));
    }

    [Theory]
    [MemberData(nameof(Requests))]
    public async Task A_request_in_a_terminated_system_fails_at_once(string request)
    {
        using var client = KeyValueClient.Create(_system, Nobody);
        await _system.Terminate();

        await Assert.ThrowsAsync<ObjectDisposedException>(() => All[request](client).WaitAsync(Deadline));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task All_requests_in_progress_end_when_the_client_stops(bool terminates)
    {
        using var client = KeyValueClient.Create(_system, Nobody);
        Task[] requests = [.. Enumerable.Range(0, 2_000).SelectMany(_ => (Task[])
            [client.SetAsync("a", "1"), client.GetAsync("a"), client.RaftClient.StatusAsync(Nobody)])];

        if (terminates)
        {
            await _system.Terminate();
        }
        else
        {
            client.Dispose();
        }

        await Task.WhenAll(requests).WaitAsync(Deadline).ContinueWith(_ => { }, TaskScheduler.Default);
        Assert.Equal(requests.Length, requests.Count(request => request.IsFaulted));
        Assert.All(requests, request => Assert.True(
            request.Exception!.InnerException is ProposalRejectedException or QueryFailedException or ContactUnreachableException,
            request.Exception.InnerException.ToString()));
    }

    [Fact]
    public async Task A_client_whose_actor_was_restarted_still_takes_requests()
    {
        var settings = RaftClientSettings.From(_system.Settings.Config) with { Timeout = TimeSpan.FromMilliseconds(200) };
        using var client = RaftClient.Create(_system, settings, [Nobody]);
        client.Actor.Tell(new Answers(default, Term.Zero, null!), ActorRefs.NoSender);

        await Assert.ThrowsAsync<QueryFailedException>(() => client.QueryAsync<string>(AnyRequest).WaitAsync(Deadline));
        await Assert.ThrowsAsync<QueryFailedException>(() => client.QueryAsync<string>(AnyRequest).WaitAsync(Deadline));
    }

    [Fact]
    public async Task A_restarted_actor_does_not_take_the_answer_to_a_call_from_before_the_restart()
    {
        var requests = Channel.CreateUnbounded<ClientRequest>();
        var server = _system.ActorOf(Props.Create(() => new Recorder(requests.Writer)), "silent");
        var settings = RaftClientSettings.From(_system.Settings.Config) with { Timeout = Deadline };
        var contact = server.Path.ToString();
        using var client = RaftClient.Create(_system, settings, [contact]);
        var earlier = client.QueryAsync<long>("earlier", Consistency.Local, contact);
        var earlierRequest = await requests.Reader.ReadAsync().AsTask().WaitAsync(Deadline);
        client.Actor.Tell(new Answers(default, Term.Zero, null!), ActorRefs.NoSender);
        await Assert.ThrowsAsync<QueryFailedException>(() => earlier.WaitAsync(Deadline));

        var later = client.QueryAsync<long>("later", Consistency.Local, contact);
        var laterRequest = await requests.Reader.ReadAsync().AsTask().WaitAsync(Deadline);
        client.Actor.Tell(AnswerTo(earlierRequest, 1), server);
        client.Actor.Tell(AnswerTo(laterRequest, 2), server);

        Assert.Equal(2, await later.WaitAsync(Deadline));
    }

    /// <inheritdoc />
    public Task InitializeAsync() => Task.CompletedTask;

    /// <inheritdoc />
    public Task DisposeAsync() => _system.Terminate();

    private Answers AnswerTo(ClientRequest request, long result)
    {
        var payload = new PayloadCodec(_system, allowJson: false).EncodeResult(result, request: null);
        return new Answers(new ServerId("silent"), new Term(1), [new ResultAnswer(request.Id, new LogIndex(1), payload)]);
    }

    private sealed class Recorder : ReceiveActor
    {
        public Recorder(ChannelWriter<ClientRequest> requests) => Receive<ClientMessage>(message => requests.TryWrite(message.Requests[0]));
    }
}
