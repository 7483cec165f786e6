using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;

namespace AkkaRaft.Server;

/// <summary>
/// Takes a server through a graceful shutdown: it follows the protocol's <see cref="StopPhase"/>, closes the server to clients, and tells
/// the supervisor when nothing is left to write. Stopping a persistent actor at once would discard its queued writes
/// (tests/Upstream/akka-persistence-stop-drops-persistasync.sh).
/// </summary>
internal sealed class ServerStop(
    IActorContext context, ProtocolOptions options, ServerContext server, IProtocolStepper protocol, RequestPipeline requests,
    ServerJournal journal, LogArchiver? archive)
{
    private bool _isReadyToStop;

    /// <summary>Transfers the leadership, because the host has begun to stop.</summary>
    /// <remarks>
    /// The server tries only once, or hosts that stop together would pass the leadership around. The stop itself tries again.
    /// </remarks>
    public void HandOver()
    {
        requests.SubmitBatch();
        protocol.Step(new Draining(server.Now));
        protocol.Step(new TransferLeadership(server.Now, Request: null, Target: null, Forwarded: true));
    }

    public void SubmitAndBegin()
    {
        requests.SubmitBatch();
        Begin();
    }

    public void ForwardAndBegin()
    {
        requests.ForwardBatch();
        Begin();
    }

    public void Begin()
    {
        if (server.Protocol.StopPhase != StopPhase.None)
        {
            return;
        }

        server.Logger.StopsOnPurpose(server.CurrentTerm);
        requests.SubmitReads();
        protocol.Step(new Stopping(server.Now));
    }

    /// <summary>Does what the current phase calls for. Call this after each step, and after each write that causes no step.</summary>
    public void Continue()
    {
        var phase = server.Protocol.StopPhase;

        // A leader serves while it records its digest, so that writes wait only for the transfer. The only voter has no successor.
        var mayServe = phase == StopPhase.Recording && server.Protocol.Configuration.Voters.Length > 1
            && server.Protocol.Leader == server.Id;
        if (phase != StopPhase.None && !mayServe)
        {
            requests.Close();
        }

        var isArchived = phase < StopPhase.Finished || archive?.Finish() != false;
        var isOver = isArchived && (phase == StopPhase.TimedOut || (phase == StopPhase.Finished && journal.PendingWrites == 0));
        if (isOver && !_isReadyToStop)
        {
            LogUnfinishedWork(phase);
            _isReadyToStop = true;
            context.Parent.Tell(new ReadyToStop());
        }
    }

    private void LogUnfinishedWork(StopPhase phase)
    {
        if (phase == StopPhase.TimedOut && journal.PendingWrites > 0)
        {
            server.Logger.StopsUnwritten(server.CurrentTerm, journal.PendingWrites, options.MaxWriteStall);
        }
        else if (phase == StopPhase.TimedOut)
        {
            server.Logger.StopsUnapplied(server.CurrentTerm, server.Protocol.LastApplied.Next, options.MaxWriteStall);
        }
        else if (server.Protocol.StopsWithoutSnapshot)
        {
            server.Logger.StopsWithoutSnapshot(server.CurrentTerm, server.SnapshotIndex);
        }
    }
}
