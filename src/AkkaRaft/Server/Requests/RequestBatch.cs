using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Dispatch;
using AkkaRaft.Messages;
using AkkaRaft.Transport;
using AkkaRaft.Wire;

namespace AkkaRaft.Server;

/// <summary>
/// Checks the clients' requests that are in the mailbox, and collects them, so that they share one write and one round of replication.
/// </summary>
/// <remarks>
/// The role can change while a batch is open. So these are only the checks that all roles make. The behavior that gets the batch's last
/// message decides what becomes of all its writes.
/// </remarks>
internal sealed class RequestBatch(
    IActorContext context, RaftSettings settings, ServerContext server, MessageFilter filter, PendingRequests pending, AccessControl access,
    ClientReads reads)
{
    private const int SmallBatch = 8;

    /// <summary>How long returned writes wait for the batch's end. After a quick transfer, the next leader is known by then.</summary>
    private static readonly TimeSpan EndDelay = TimeSpan.FromMilliseconds(50);

    private List<PendingRequest> _writes = [];
    private int _received;

    public bool IsClosed { get; private set; }

    /// <summary>Whether to end the batch now, because it is full or no further request is waiting.</summary>
    public bool IsComplete => _received >= settings.Protocol.MaxBatchEntries || !GuardedMessageQueue.HasRequests(context);

    /// <summary>Whether the batch has only a few proposals. Other requests, or those of a busy group, gain nothing by waiting.</summary>
    public bool CanWait => _received < SmallBatch && !reads.HasBatch && _writes.TrueForAll(LeaderWrites.IsProposal);

    public void Add(ClientMessage message, IActorRef client)
    {
        // Refused requests count too, or a flood of them would delay the batch forever.
        _received += Math.Max(1, message.Requests.Count);

        // A forwarded message keeps the client as its sender, so the forwarding server's address cannot be checked.
        var isOnlyReachedHere = RelayedCaller.IsOnlyReachedHere(client);
        if (message.Forwarding is not null && (isOnlyReachedHere || !filter.Accepts(message.Forwarding)))
        {
            return;
        }

        // The leader could not answer such a caller. So it is told who the leader is, as if it had been forwarded.
        var isForwarded = message.Forwarding is not null || isOnlyReachedHere;
        var now = server.Now;
        foreach (var request in message.Requests)
        {
            TimeSpan? deadline = request.TimeLeft > TimeSpan.Zero ? now + request.TimeLeft : null;
            Add(new PendingRequest(request, client) { IsForwarded = isForwarded, Deadline = deadline }, message);
        }

        pending.Cancel(client, message.Canceled);
        if (message.Overdue.Count > 0)
        {
            pending.AnswerOverdue(client, message.Overdue);
        }

        // The count is only the client's claim, so it never affects a decision.
        if (message.Shed > 0 && ValidateCluster(message) is null)
        {
            pending.CountOverload(Math.Min(message.Shed, settings.MaxPendingRequests));
        }
    }

    /// <summary>Takes back the writes that a former leader has not proposed. They are older than those in the batch.</summary>
    public void PutBack(IReadOnlyList<PendingRequest> writes)
    {
        _writes.InsertRange(0, writes);
        if (IsClosed)
        {
            RejectAsClosed();
        }
        else if (_writes.Count > 0)
        {
            // No client may send anything soon, so an empty message ends the batch.
            server.StartTimer(nameof(RequestBatch), new ClientMessage(), EndDelay);
        }
    }

    /// <summary>Ends the batch, and returns its writes: commands, transfers, changes of members and an operator's decisions.</summary>
    public List<PendingRequest> TakeWrites()
    {
        var writes = _writes;
        _writes = [];
        _received = 0;
        return writes;
    }

    /// <summary>Rejects the writes of this batch, the requests that wait for their admission, and all later ones.</summary>
    public void Close()
    {
        IsClosed = true;
        RejectAsClosed();
        foreach (var request in pending.TakeQueuedCommands().Concat(pending.TakeQueuedQueries()))
        {
            pending.Reject(request, RejectionReason.ShuttingDown);
        }
    }

    private void RejectAsClosed() => TakeWrites().ForEach(write => pending.Reject(write, RejectionReason.ShuttingDown));

    private void Add(PendingRequest request, ClientMessage message)
    {
        if ((ValidateCluster(message) ?? access.WhyDenied(request) ?? WhyNotStorable(request.Message)) is { } rejection)
        {
            pending.Reject(request, rejection);
        }
        else if (request.Message is QueryRequest)
        {
            reads.Add(request);
        }
        else if (LeaderWrites.IsWrite(request))
        {
            pending.Add(request);
            _writes.Add(request);
        }
        else
        {
            pending.Reject(request, RejectionReason.InvalidCommand, "a client cannot propose this kind of entry");
        }
    }

    /// <summary>Returns why this server handles none of a message's requests, or null.</summary>
    private Rejection? ValidateCluster(ClientMessage message)
    {
        if (message.ClusterId.Length > 0 && message.ClusterId != settings.ClusterId)
        {
            return Rejection.Of(
                RejectionReason.WrongCluster, $"its cluster is '{settings.ClusterId}', but the client's is '{message.ClusterId}'");
        }

        var history = server.Protocol.History;
        if (message.History != 0 && message.History != history)
        {
            // A server without a history may have lost its disk, and would answer a local read from an empty state.
            return history == 0
                ? Rejection.Of(RejectionReason.NotAMember)
                : Rejection.Of(RejectionReason.OtherHistory, $"its history is {history:x}, but the client's is {message.History:x}");
        }

        return IsClosed ? Rejection.Of(RejectionReason.ShuttingDown) : null;
    }

    private static Rejection? WhyNotStorable(ClientRequest request) =>
        RequestRanges.WhyNotStorable(request) is { } why ? Rejection.Of(RejectionReason.InvalidChange, why) : null;
}
