using Akka.Actor;

namespace AkkaRaft.Node;

/// <summary>
/// Transfers leadership, then waits until the journal has confirmed all writes. A persistent actor that is simply stopped loses every write
/// queued after the one in flight.
/// </summary>
internal sealed class GracefulStop(
    RaftSettings settings,
    IServerPort server,
    JournalWriter writer,
    IActorRef supervisor,
    RaftServerLogger log,
    Action submit,
    Action becomeFinishing)
{
    private RequestId? _transfer;

    public bool IsStopping { get; private set; }

    public bool IsFinishing { get; private set; }

    public void Begin()
    {
        if (IsStopping)
        {
            return;
        }

        log.StopsOnPurpose(server.CurrentTerm);
        submit();
        IsStopping = true;
        if (server.Role != RaftRole.Leader)
        {
            FinishWrites();
            return;
        }

        server.StartTimer(TransferEnded.Instance, TransferEnded.Instance, 2 * settings.Protocol.ElectionTimeoutMax);
        _transfer = server.NextRequest();
        server.Step(new TransferLeadership(server.Now, _transfer, Target: null, Forwarded: true));
    }

    public bool EndTransfer(RequestId request)
    {
        if (_transfer != request)
        {
            return false;
        }

        // Continue after the remaining effects of this step, which may include writes.
        server.Self.Tell(TransferEnded.Instance);
        return true;
    }

    public void FinishWrites()
    {
        if (IsFinishing)
        {
            return;
        }

        IsFinishing = true;
        server.CancelTimer(TransferEnded.Instance);
        server.StartTimer(WritesTakeTooLong.Instance, WritesTakeTooLong.Instance, settings.Protocol.MaxWriteStall);
        becomeFinishing();
        ReportIfFinished();
    }

    public void ReportIfFinished()
    {
        if (IsFinishing && writer.PendingWrites == 0 && server.LastApplied == server.CommitIndex)
        {
            supervisor.Tell(ReadyToStop.Instance);
        }
    }

    public void OnWritesTakeTooLong()
    {
        log.StopsUnfinished(server.CurrentTerm, writer.PendingWrites, settings.Protocol.MaxWriteStall);
        supervisor.Tell(ReadyToStop.Instance);
    }
}

internal sealed class TransferEnded
{
    public static readonly TransferEnded Instance = new();
}

internal sealed class WritesTakeTooLong
{
    public static readonly WritesTakeTooLong Instance = new();
}
