using Akka.Actor;

namespace AkkaRaft.Requests;

internal sealed class ClientReplies(
    IServerPort server, PeerDirectory directory, MemberResponsiveness contact, ReplyBatcher batcher)
{
    public void Refuse(IActorRef client, long id, RejectionReason reason, string? detail = null) =>
        Fail(client, id, new Rejected(server.CurrentTerm, server.Leader, reason) { Detail = detail });

    public void Fail(IActorRef client, long id, RequestFailure failure)
    {
        var leaderAddress = failure.Leader is { } leader ? directory.AddressOf(leader, server.Configuration) : null;
        batcher.Add(
            client, new FailureAnswer(id, failure, leaderAddress, contact.Unresponsive()), server.CurrentTerm, server.Self);
    }

    public void Complete(IActorRef client, long id) =>
        batcher.Add(client, new ResultAnswer(id, server.CommitIndex, null), server.CurrentTerm, server.Self);

    public void Flush() => batcher.Flush(server.CurrentTerm, server.Self);

    public void EndStep()
    {
        batcher.History = server.History;
        Flush();
    }
}
