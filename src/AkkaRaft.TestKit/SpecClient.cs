using System.Collections.Concurrent;
using Akka.Actor;
using AkkaRaft.Core.Membership;
using AkkaRaft.Messages;
using AkkaRaft.Wire;

namespace AkkaRaft.TestKit;

/// <summary>Sends a test's requests to single servers, without retries or sessions, and collects the replies.</summary>
internal sealed class SpecClient
{
    private readonly ConcurrentDictionary<long, TestRequest> _requests = new();
    private readonly ConcurrentDictionary<long, TaskCompletionSource<RaftStatus>> _statusRequests = new();
    private readonly PayloadCodec _codec;
    private readonly IActorRef _actor;

    private long _lastId;
    private long _answers;

    public SpecClient(ActorSystem system)
    {
        _codec = new PayloadCodec(system, allowJson: false);
        _actor = system.ActorOf(Props.Create(() => new Collector(this)), "spec-client");
    }

    public long Activity => Interlocked.Read(ref _answers);

    public TestRequest Propose(ICanTell server, object command) => Send(server, new ProposeRequest(_codec.Encode(command)));

    public TestRequest Query(ICanTell server, object query) => Send(server, new QueryRequest(_codec.Encode(query)));

    public TestRequest ChangeMembers(ICanTell server, IReadOnlyList<MemberChange> changes) =>
        Send(server, new ChangeMembersRequest(changes));

    public Task<RaftStatus> Status(ICanTell server, bool withDigest)
    {
        var id = Interlocked.Increment(ref _lastId);
        var completion = new TaskCompletionSource<RaftStatus>(TaskCreationOptions.RunContinuationsAsynchronously);
        _statusRequests[id] = completion;
        server.Tell(new GetStatus { Id = id, AfterApplying = withDigest }, _actor);
        return completion.Task;
    }

    private TestRequest Send(ICanTell server, ClientRequest sent)
    {
        var id = Interlocked.Increment(ref _lastId);
        var request = new TestRequest();
        _requests[id] = request;
        server.Tell(new ClientMessage(sent with { Id = id }), _actor);
        return request;
    }

    private void OnAnswers(Answers answers)
    {
        foreach (var answer in answers.Items)
        {
            if (!_requests.TryRemove(answer.Id, out var request))
            {
                throw new RaftTestException($"Request {answer.Id} was answered twice, the second time by {answers.Server}.");
            }

            switch (answer)
            {
                case ResultAnswer result:
                    request.Succeed(result.Index, result.Result is { } payload ? _codec.Decode(payload) : null);
                    break;
                case NoResultAnswer noResult:
                    request.Succeed(noResult.Index, noResult.Why);
                    break;
                case FailureAnswer failure:
                    request.Fail(failure.Failure);
                    break;
            }
        }

        Interlocked.Increment(ref _answers);
    }

    private sealed class Collector : ReceiveActor
    {
        public Collector(SpecClient client)
        {
            Receive<Answers>(client.OnAnswers);
            Receive<StatusAnswer>(answer =>
            {
                if (client._statusRequests.TryRemove(answer.Id, out var completion))
                {
                    completion.TrySetResult(answer.Status);
                }
            });
        }
    }
}
