using System.Collections.Concurrent;
using Akka.Actor;
using AkkaRaft.Core.Membership;
using AkkaRaft.Messages;
using AkkaRaft.TestKit.Time;
using AkkaRaft.Wire;

namespace AkkaRaft.TestKit;

/// <summary>Sends a test's requests to single servers, without retries or sessions, and collects the replies.</summary>
internal sealed class SpecClient
{
    private readonly ConcurrentDictionary<long, TestRequest> _requests = new();
    private readonly SpecThread _thread;
    private readonly PayloadCodec _codec;
    private readonly IActorRef _actor;

    private long _lastId;

    public SpecClient(ActorSystem system, SpecThread thread, PayloadCodec codec)
    {
        _thread = thread;
        _codec = codec;
        _actor = system.ActorOf(Props.Create(() => new Collector(this)), "spec-client");
    }

    public TestRequest Propose(ICanTell server, object command) => Send(server, new ProposeRequest(_codec.Encode(command)));

    public TestRequest Query(ICanTell server, object query) => Send(server, new QueryRequest(_codec.Encode(query)));

    public TestRequest ChangeMembers(ICanTell server, IReadOnlyList<MemberChange> changes) =>
        Send(server, new ChangeMembersRequest(changes));

    private TestRequest Send(ICanTell server, ClientRequest sent)
    {
        var id = Interlocked.Increment(ref _lastId);
        var request = new TestRequest(isQuery: sent is QueryRequest);
        _requests[id] = request;
        _thread.Defer(() => server.Tell(new ClientMessage(sent with { Id = id }), _actor));
        return request;
    }

    private void OnAnswers(Answers answers)
    {
        // A blocking query is told that it waits, and gets its answer later.
        foreach (var answer in answers.Items.Where(item => item is not WaitingAnswer))
        {
            if (!_requests.TryRemove(answer.Id, out var request))
            {
                _thread.Fail(new RaftTestException($"Request {answer.Id} was answered twice, the second time by {answers.Server}."));
                continue;
            }

            switch (answer)
            {
                case ResultAnswer result:
                    request.Succeed(result.Index, result.Result is { } payload ? _codec.Decode(payload) : null);
                    break;
                case NoResultAnswer noResult:
                    request.EndWithoutResult(noResult.Index, noResult.Why);
                    break;
                case FailureAnswer failure:
                    request.Fail(failure.Failure);
                    break;
            }
        }
    }

    private sealed class Collector : ReceiveActor
    {
        public Collector(SpecClient client) => Receive<Answers>(client.OnAnswers);
    }
}
