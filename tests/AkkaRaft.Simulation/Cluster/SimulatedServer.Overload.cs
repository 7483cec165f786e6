using AkkaRaft.Core;
using AkkaRaft.Core.Admission;
using AkkaRaft.Core.Engine;

namespace AkkaRaft.Simulation;

// The shell around the shipped AdmissionControl, for the requests that have a cost and a deadline.
internal sealed partial class SimulatedServer
{
    private readonly Dictionary<Attempt, Ticket<QueuedRequest>> _admitted = [];
    private AdmissionControl<QueuedRequest>? _admission;

    /// <summary>Drops the late requests, and admits those that fit.</summary>
    public void OnAdmissionTick()
    {
        _admission?.DropLate(LocalTime);
        AdmitWaiting();
    }

    private void Enqueue(IRequest id, Attempt attempt, Serve? read)
    {
        _admission ??= new(Options.MaxUnappliedBytes, typeOf: request => request.Read is null ? 0 : 1, Shed);
        var ticket = new Ticket<QueuedRequest>(new QueuedRequest(id, attempt, read))
        {
            Flow = attempt.Client,
            SizeBytes = attempt.Payload?.SizeBytes ?? 0,
            ArrivedAt = LocalTime,
            Deadline = Deadlines.AtServer(LocalTime, attempt.TimeLeft),
            Timeout = FloodingClient.Timeout,
        };
        if (!(read is null ? _admission.Commands : _admission.Queries).TryAdd(ticket))
        {
            Shed(ticket);
        }
    }

    private void AdmitWaiting()
    {
        while (_admission?.Admit(LocalTime) is { Request: var (id, attempt, read) } ticket)
        {
            attempt.QueueDelay = ticket.Waited;
            _admitted.Add(attempt, ticket);
            if (read is null)
            {
                Step(new Propose(LocalTime, [new Proposal(id, attempt.Payload!, Forwarded: true)]));
            }
            else
            {
                _admission.OnIssued(ticket, LocalTime);
                HandToStateMachine(read);
            }
        }
    }

    private void OnCommitted(Apply apply)
    {
        foreach (var request in _admission is null ? [] : apply.Requests.OfType<RequestId>())
        {
            if (_requests.TryGetValue(request.Value, out var attempt) && _admitted.TryGetValue(attempt, out var ticket))
            {
                _admission!.OnIssued(ticket, LocalTime);
            }
        }
    }

    private void OnEnded(Attempt attempt, bool hasRun)
    {
        if (_admitted.Remove(attempt, out var ticket))
        {
            _admission!.OnEnded(ticket, hasRun ? TimeSpan.FromTicks(attempt.Cost) : null, LocalTime);
        }
    }

    private void Shed(Ticket<QueuedRequest> ticket)
    {
        ticket.Request.Attempt.QueueDelay = ticket.Waited;
        OnReply(new Reply(ticket.Request.Id, new Rejection(Core!.CurrentTerm, Core.Leader, RejectionReason.Overloaded)));
    }

    private long CostOf(RaftEffect effect) => effect switch
    {
        Apply apply => apply.Entries.Sum(entry => _world.AttemptOf(entry.Payload)?.Cost ?? 0),
        Serve serve => _requests.GetValueOrDefault(RequestId.Of(serve.Request))?.Cost ?? 0,
        _ => 0,
    };

    private sealed record QueuedRequest(IRequest Id, Attempt Attempt, Serve? Read);
}
