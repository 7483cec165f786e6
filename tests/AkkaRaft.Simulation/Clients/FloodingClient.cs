using AkkaRaft.Core;
using AkkaRaft.Core.Admission;
using AkkaRaft.Testing.Linearizability;

namespace AkkaRaft.Simulation;

/// <summary>Starts requests whether or not earlier ones have ended, and sends them through the shipped queue. It never retries.</summary>
/// <remarks>The commands and the queries of a real client have separate windows, so that takes two of these with one number.</remarks>
internal sealed class FloodingClient(World world, int number, long cost, bool isRead)
{
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly RequestQueue<FloodCall> _queue =
        new(long.MaxValue, drop: ticket => ticket.Request.IsRejected = true);

    private readonly List<Ticket<FloodCall>> _sent = [];
    private SimulatedServer? _leader;

    private TimeSpan Now => TimeSpan.FromTicks(world.Now);

    public FloodCall Start()
    {
        var call = new FloodCall(world.Now);
        var deadline = Deadlines.InClient(Now, Timeout);
        _queue.TryAdd(new(call) { Flow = 0, SizeBytes = 100, ArrivedAt = Now, Deadline = deadline, Timeout = Timeout });
        SendQueued();
        return call;
    }

    /// <summary>Gives up on the requests that have expired, or whose leader is gone.</summary>
    public void OnTick()
    {
        _sent.FindAll(ticket => _leader != world.Leader || Now - ticket.ArrivedAt > Timeout).ForEach(ticket => ticket.Release());
        _sent.RemoveAll(ticket => !ticket.IsInProgress);
        _leader = world.Leader;
        _queue.DropLate(Now);
        SendQueued();
    }

    private void SendQueued()
    {
        while (_leader is not null && _queue.Next(Now) is { } ticket)
        {
            _queue.Start(ticket, Now);
            _sent.Add(ticket);
            RegisterInput input = isRead ? new ReadRegister("flood") : new WriteRegister("flood", $"{world.NextAttempt}");
            var timeLeft = Timeout - ticket.Waited;
            var attempt = world.NewAttempt(id => new Attempt(id, number, input) { Cost = cost, TimeLeft = timeLeft, AskedAt = world.Now });
            if (!attempt.IsRead)
            {
                attempt.MakeCommand(padding: 0);
            }

            attempt.OnAnswer = answer => OnAnswer(ticket, answer, attempt.QueueDelay);
            world.Network.Request(attempt, _leader.Index);
        }
    }

    private void OnAnswer(Ticket<FloodCall> ticket, Answer answer, TimeSpan queueDelay)
    {
        if (!ticket.IsInProgress)
        {
            return;
        }

        if (answer.Failure is null)
        {
            ticket.Request.SucceededAt = world.Now;
            ticket.Complete(Now, answerBytes: 0, queueDelay);
        }
        else if (answer.Failure is Rejection { Reason: RejectionReason.Overloaded })
        {
            ticket.OnShed(Now, queueDelay);
        }

        ticket.Request.IsRejected = answer.Failure is Rejection;
        ticket.Release();
        SendQueued();
    }
}

/// <summary>A request of a flood. One that has neither succeeded nor been rejected is indeterminate.</summary>
internal sealed record FloodCall(long StartedAt)
{
    public long? SucceededAt { get; set; }

    public bool IsRejected { get; set; }
}
