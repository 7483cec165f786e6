using AkkaRaft.Core.Admission;
using AkkaRaft.Messages;

namespace AkkaRaft.Client;

/// <summary>
/// Holds a client's commands and queries until their servers can take them. Requests that could hold each other up have separate windows:
/// commands, urgent commands, and each type of query with its consistency level and its server.
/// </summary>
/// <param name="capacityBytes">The most memory for the requests that wait for one window.</param>
/// <param name="drop">Rejects a request that was never sent.</param>
/// <param name="wake">Calls <see cref="StartInto"/> again after a delay. Without it, commands do not wait for each other.</param>
internal sealed class FlowControl<T>(long capacityBytes, Action<Ticket<T>> drop, Action<TimeSpan>? wake = null)
{
    /// <summary>Remote actors choose the names of the types, so further ones share a window.</summary>
    private const int MaxWindows = 256;

    private readonly Dictionary<int, RequestQueue<T>> _byKind = [];
    private readonly List<RequestQueue<T>> _queues = [];
    private readonly GroupCommit _group = new();

    /// <summary>The queue of the commands that are not urgent.</summary>
    private RequestQueue<T>? _commands;
    private TimeSpan? _wakesAt;

    /// <summary>The number of waiting requests.</summary>
    public int Count
    {
        get
        {
            var count = 0;
            foreach (var queue in _queues)
            {
                count += queue.Count;
            }

            return count;
        }
    }

    public static Ticket<T> TicketFor(T owner, ClientRequest request, int flow, TimeSpan now, TimeSpan timeout) => new(owner)
    {
        Flow = flow,
        SizeBytes = request.SizeBytes(),
        ArrivedAt = now,
        Deadline = Deadlines.InClient(now, timeout),
        Timeout = timeout,
    };

    /// <summary>Resizes a request's window. A rejection for another reason than load says nothing about the capacity.</summary>
    public static void OnAnswer(Ticket<T>? ticket, Answer answer, TimeSpan now)
    {
        if (answer is ResultAnswer or NoResultAnswer or WaitingAnswer)
        {
            // If a dropped result counted as a small one, the window would grow, and more would be dropped.
            ticket?.Complete(now, answer is NoResultAnswer ? null : answer.SizeBytes, answer.QueueDelay);
        }
        else if (answer is FailureAnswer { IsShed: true })
        {
            ticket?.OnShed(now, answer.QueueDelay);
        }
    }

    public RequestQueue<T> QueueOf(ClientRequest request, string? server)
    {
        var kind = request is QueryRequest query
            ? HashCode.Combine(query.PayloadType, query.Consistency.Kind, server)
            : HashCode.Combine(request.IsUrgent);
        if (_byKind.TryGetValue(kind, out var queue))
        {
            return queue;
        }

        if (_queues.Count >= MaxWindows && request is QueryRequest)
        {
            return _queues[MaxWindows - 1];
        }

        queue = new RequestQueue<T>(capacityBytes, drop);
        _byKind.Add(kind, queue);
        _queues.Add(queue);
        if (request is ProposeRequest { IsUrgent: false })
        {
            _commands = queue;
        }

        return queue;
    }

    /// <summary>Moves the requests that now fit into their windows to a list.</summary>
    public void StartInto(List<T> started, TimeSpan now)
    {
        foreach (var queue in _queues)
        {
            if (queue == _commands && wake is not null)
            {
                StartGroup(queue, started, now, wake);
            }
            else
            {
                Start(queue, started, now);
            }
        }
    }

    public void DropLate(TimeSpan now) => _queues.ForEach(queue => queue.DropLate(now));

    public List<T> TakeAll() => [.. _queues.SelectMany(queue => queue.TakeAll())];

    private static void Start(RequestQueue<T> queue, List<T> started, TimeSpan now)
    {
        while (queue.Next(now) is { } ticket)
        {
            queue.Start(ticket, now);
            started.Add(ticket.Request);
        }
    }

    private void StartGroup(RequestQueue<T> commands, List<T> started, TimeSpan now, Action<TimeSpan> wakeAfter)
    {
        if (_group.WaitUntil(commands, now) is not { } until)
        {
            var before = started.Count;
            Start(commands, started, now);
            _group.OnStarted(started.Count - before, now);
        }
        else if (until != _wakesAt)
        {
            _wakesAt = until;
            wakeAfter(until - now);
        }
    }
}
