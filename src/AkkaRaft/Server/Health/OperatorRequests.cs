using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Messages;

namespace AkkaRaft.Server;

/// <summary>Answers the requests for this particular server, in any role: its status, its log, a snapshot and a formation.</summary>
internal sealed class OperatorRequests(
    ServerContext server, AccessControl access, StatusReporter status, LogReader log, SnapshotCoordinator snapshots)
{
    public IReadOnlyList<RaftInput> Handle(ServerRequest request, IActorRef client)
    {
        switch (request)
        {
            case GetStatus getStatus:
                status.OnGetStatus(getStatus, client);
                return [];
            case SaltRequest salt:
                client.Tell(new StatusAnswer(salt.Id, status.Current()) { Salt = access.SaltOf(salt.User) });
                return [];
            case var _ when access.WhyDenied(new PendingRequest(request, client)) is { } rejection:
                // A rejection without a detail is temporary, and the client asks again.
                status.Answer(request, client, rejection.Detail);
                return [];
            case ReadLogRequest read:
                status.Answer(read, client, refusal: null, log.Read(read));
                return [];
            case TakeSnapshotRequest take when snapshots.Lacks(take.Covering):
                AnswerAfterStep(take, client);
                return [new SnapshotRequested(server.Now)];
            case FormClusterRequest form when WhyNotForm(form.Absent) is { } refusal:
                status.Answer(form, client, refusal);
                return [];
            case FormClusterRequest form when server.Protocol.Formation is not null:
                AnswerAfterStep(form, client);
                return [new FormCluster(server.Now, form.Absent)];
            default:
                // The snapshot or the cluster already exists.
                status.Answer(request, client, refusal: null);
                return [];
        }
    }

    /// <summary>The status must show what the protocol makes of the request, so the answer goes through the mailbox.</summary>
    private void AnswerAfterStep(ServerRequest request, IActorRef client) => server.Self.Tell(new GetStatus { Id = request.Id }, client);

    /// <summary>Returns why the cluster cannot be formed. Returns null if it can, or already exists.</summary>
    private string? WhyNotForm(IReadOnlyList<ServerId> absent)
    {
        if (server.Protocol.Formation is not null)
        {
            return server.Protocol.WhyNotForm(absent);
        }

        return server.Protocol.Configuration.Members.Any() ? null : $"{server.Id} is waiting to be added to a cluster";
    }
}
