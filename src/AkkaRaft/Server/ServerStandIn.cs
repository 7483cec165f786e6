using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Messages;
using AkkaRaft.StateMachines;
using AkkaRaft.Transport;

namespace AkkaRaft.Server;

/// <summary>
/// Answers in place of a server that is down, and says why it is down. Rejecting its requests is safe, because none has entered a log.
/// </summary>
internal sealed class ServerStandIn
{
    private readonly IActorContext _context;
    private readonly RaftSettings _settings;
    private readonly ServerAvailability _availability;

    public ServerStandIn(IActorContext context, RaftSettings settings, ServerAvailability availability)
    {
        _context = context;
        _settings = settings;
        _availability = availability;
        Status = StatusWith(HealthProbes.Starting);
    }

    public RaftStatus Status { get; private set; }

    /// <summary>Records why the server is down, for a moment that clients can wait through.</summary>
    public void SetBrieflyDown(string why) => Status = StatusWith(why);

    /// <summary>Records why the server is down, and sends away the clients that read the state directly.</summary>
    public void SetDown(string why)
    {
        Status = StatusWith(why);
        _availability.Refuse($"{_settings.ServerId} is down: {why}");
    }

    /// <summary>Makes the liveness check fail.</summary>
    public void CallForRestart()
    {
        var problem = new ServerProblem(ProblemKind.ServerDown, $"{_settings.ServerId} is down: {Status.DownReason}");
        Status = Status with { Problems = [problem] };
    }

    public void AnswerStatus(long requestId, IActorRef sender) => sender.Tell(new StatusAnswer(requestId, Status));

    public void Reject(ClientMessage message, IActorRef client)
    {
        var failure = new Rejection(Term.Zero, null, RejectionReason.ShuttingDown) { Detail = Status.DownReason };
        var replies = new ReplyBatcher(_settings, _context.Self, Courier.Of(_context.System));
        foreach (var request in message.Requests)
        {
            replies.Add(new PendingRequest(request, client), new FailureAnswer(request.Id, failure, null, []));
        }

        if (message.Overdue.Count > 0)
        {
            replies.AddLost(client, message.Overdue);
        }

        replies.Flush();
    }

    private RaftStatus StatusWith(string why) => new()
    {
        ClusterId = _settings.ClusterId,
        Server = _settings.ServerId,
        Address = $"{((ExtendedActorSystem)_context.System).Provider.DefaultAddress}",
        Members = _settings.Members,
        DownReason = why,
    };
}
