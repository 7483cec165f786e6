using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Messages;
using AkkaRaft.TestKit;
using AkkaRaft.TestKit.Time;
using AkkaRaft.Wire;

namespace AkkaRaft.Tests.Server.Behaviors;

/// <summary>Sends requests straight to a server's actor, without a client's retries, and shows which server has answered each.</summary>
public abstract class BehaviorKit() : RaftTestKit(stateMachine: () => new Numbers())
{
    private protected const string Invalid = "not a number";

    private protected static readonly ChangeMembersRequest AddAbsentServer =
        new([new AddMember(new ServerId("absent"), "akka://test/user/absent", Incarnation: 0, AsLearner: false)]);

    private readonly Dictionary<long, Outcome> _outcomes = [];
    private long _lastId;

    private IActorRef Caller => field ??= Sys.ActorOf(Props.Create(() => new Collector(_outcomes)));

    private protected ProposeRequest Command(object command) => new(new PayloadCodec(Sys, allowJson: false).Encode(command));

    private protected void Tell(ServerId server, object message) => Sys.ActorSelection(ServerPath(server)).Tell(message, Caller);

    /// <summary>Puts one message with these requests into a server's mailbox, and returns their ids.</summary>
    private protected List<long> Send(ServerId server, params IEnumerable<ClientRequest> requests)
    {
        List<ClientRequest> numbered = [.. requests.Select(request => request with { Id = ++_lastId })];
        Tell(server, new ClientMessage(numbered));
        return numbered.ConvertAll(request => request.Id);
    }

    /// <summary>Fills a server's mailbox so that another message arrives in the middle of one batch.</summary>
    private protected List<long> SendAround(ServerId server, ClientRequest[] before, Action deliver, ClientRequest[] after)
    {
        List<long> ids = [];
        Time.BetweenMessages(() =>
        {
            ids.AddRange(Send(server, before));
            deliver();
            ids.AddRange(Send(server, after));
        });
        return ids;
    }

    private protected async Task<List<Outcome>> OutcomesOf(List<long> ids)
    {
        await Await(() => ids.TrueForAll(_outcomes.ContainsKey), "all answers");
        return ids.ConvertAll(id => _outcomes[id]);
    }

    /// <summary>Lets a server campaign alone, and holds back the vote with which it would win. Returns what delivers that vote.</summary>
    private protected Task<Action> CatchDecidingVote(ServerId candidate)
    {
        Network.Drop<PreVote>(when: request => request.From != candidate);
        return Catch(message => message is RequestVoteReply { Granted: true });
    }

    /// <summary>Takes messages out of the network from now until there is one. Returns what puts the first into its mailbox.</summary>
    private protected async Task<Action> Catch(Func<RaftMessage, bool> isWanted, Action? trigger = null)
    {
        var network = Scheduler.HoldsBack!;
        List<SeededDispatcher.Delivery> caught = [];
        Scheduler.HoldsBack = delivery =>
        {
            // A message passes an actor of the network first.
            if (delivery.Message is not PeerMessage { Message: var message } || !isWanted(message)
                || !delivery.Receiver.Path.Equals(ServerPath(message.To)))
            {
                return network(delivery);
            }

            caught.Add(delivery);
            return true;
        };
        trigger?.Invoke();
        await Await(() => caught.Count > 0, "the message to catch");
        Scheduler.HoldsBack = network;
        return caught[0].Deliver;
    }

    private ActorPath ServerPath(ServerId server) => RaftOf(server).Path / "server";

    /// <summary>Who has answered a request, and how. The defaults mean a success.</summary>
    private protected sealed record Outcome(ServerId Server, RejectionReason? Rejected = null, bool IsUnknown = false);

    private sealed class Collector : ReceiveActor
    {
        public Collector(Dictionary<long, Outcome> outcomes) => Receive<Answers>(answers =>
        {
            foreach (var answer in answers.Items)
            {
                // Add fails the spec if a request is answered twice.
                var failure = (answer as FailureAnswer)?.Failure;
                outcomes.Add(answer.Id, new Outcome(answers.Server, (failure as Rejection)?.Reason, failure is UnknownOutcome));
            }
        });
    }

    private sealed class Numbers : IStateMachine, IStateDigest
    {
        private long _sum;

        public string Digest => $"{_sum}";

        public Acceptance Accepts(object command) => command is int ? Acceptance.Yes : Acceptance.No("a number is expected");

        public object? Apply(LogIndex index, object command) => _sum += (int)command;

        public object? Query(object query) => _sum;
    }
}
