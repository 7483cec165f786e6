using Akka.Actor;
using AkkaRaft.Core.Engine;
using AkkaRaft.Messages;

namespace AkkaRaft.Server;

/// <summary>
/// Moves the clients' requests from the mailbox to the protocol and the state machine. The actor's behavior chooses what becomes of writes.
/// Reads take the same way in each role, because the protocol decides which of them need the leader.
/// </summary>
/// <remarks>
/// <code>
/// a write:  batch ──▶ admission ──▶ protocol (Propose) ──▶ state machine
/// a read:   batch ──▶ protocol (Read) ──▶ admission ──▶ state machine
/// </code>
/// <para>A batch stays open while more requests are in the mailbox, even if the role changes meanwhile. When it ends, its writes go first,
/// so that the disk begins as soon as possible. Then come the queries that the admission has let through in turn with those writes, and
/// last the batch's own reads. Replies are only collected on the way, and sent at the end, so that each client gets one message.</para>
/// </remarks>
internal sealed class RequestPipeline(
    ServerContext server,
    IProtocolStepper protocol,
    RequestBatch batch,
    PendingRequests pending,
    LeaderWrites writes,
    RequestForwarder forwarder,
    ClientReads reads,
    StateMachineDriver stateMachine,
    IReplica? replica)
{
    /// <summary>Takes a message as a follower does: the batch's writes go to the leader.</summary>
    public void Forward(ClientMessage message, IActorRef client)
    {
        Take(message, client);
        if (batch.IsComplete)
        {
            ForwardBatch();
            SubmitReads();
        }

        AfterMessage();
    }

    /// <summary>Takes a message as a server without a leader does: the batch's writes are rejected.</summary>
    public void Reject(ClientMessage message, IActorRef client)
    {
        Take(message, client);
        if (batch.IsComplete)
        {
            forwarder.Reject(batch.TakeWrites());
            SubmitReads();
        }

        AfterMessage();
    }

    /// <summary>Takes a message as a leader does: the batch's writes go to the admission.</summary>
    public void Admit(ClientMessage message, IActorRef client)
    {
        Take(message, client);

        // In a region, a leader may wait for more commands.
        if (batch.IsComplete && replica?.Gathers(batch.CanWait) != true)
        {
            SubmitBatch();
        }

        AfterMessage();
    }

    /// <summary>Forwards what the protocol has passed back, such as a read that needs the leader.</summary>
    public void Forward(Forward forward) => forwarder.Forward(forward);

    /// <summary>Ends the open batch on a follower.</summary>
    public void ForwardBatch() => forwarder.Forward(batch.TakeWrites());

    /// <summary>Ends the open batch on a leader.</summary>
    public void SubmitBatch()
    {
        protocol.Step(writes.Add(batch.TakeWrites()));
        SubmitAdmitted();
        SubmitReads();
    }

    /// <summary>Submits the batch for which a region's leader has awaited more commands.</summary>
    public void SubmitGathered()
    {
        if (replica?.EndGathering() == true)
        {
            SubmitBatch();
            Flush();
        }
    }

    /// <summary>Submits the requests of earlier batches, because the admission may have room for them now.</summary>
    public void SubmitWaiting()
    {
        protocol.Step(pending.ReportOverdue());
        if (pending.HasQueued)
        {
            SubmitAdmitted();
            SubmitReads();
        }

        Flush();
    }

    public void SubmitReads() => protocol.Step(reads.TakeReads());

    /// <summary>Serves the queries of a read that the protocol has allowed, if the admission has room for them.</summary>
    public void OnReadAllowed(Serve serve)
    {
        reads.OnReadAllowed(serve);
        ServeQueries();
    }

    /// <summary>
    /// Puts a former leader's queued writes into the next batch, which the new behavior handles. This runs among the effects of a step, so
    /// it must not step the protocol.
    /// </summary>
    public void StepDown() => batch.PutBack(writes.StepDown());

    /// <summary>Rejects the requests that have not reached the protocol, and all later ones.</summary>
    public void Close()
    {
        if (!batch.IsClosed)
        {
            batch.Close();
            Flush();
        }
    }

    /// <summary>Sends the replies and the forwarded requests that have been collected.</summary>
    public void Flush()
    {
        pending.Flush();
        forwarder.Flush();
    }

    private void Take(ClientMessage message, IActorRef client)
    {
        batch.Add(message, client);
        if (message.Receipt != 0)
        {
            stateMachine.Tell(new ReceiptArrived(client, message.Receipt));
        }
    }

    /// <summary>Submits the requests that the admission now has room for. Only on a leader are there commands among them.</summary>
    private void SubmitAdmitted()
    {
        if (writes.TakeProposals() is { } proposals)
        {
            server.Diagnostics.Traces.Begin(proposals.Traces, first: server.Protocol.LastLogIndex.Next);
            protocol.Step(proposals.Input);
            server.Diagnostics.Traces.End(last: server.Protocol.LastLogIndex);
        }

        ServeQueries();
    }

    private void ServeQueries()
    {
        if (reads.TakeQueries() is { } queries)
        {
            stateMachine.Tell(queries);
        }
    }

    private void AfterMessage()
    {
        Flush();
        stateMachine.EndRestIfNeeded();
    }
}
