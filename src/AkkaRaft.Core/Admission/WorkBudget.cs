namespace AkkaRaft.Core.Admission;

/// <summary>
/// Limits the admitted work of all groups that share a node's threads. Each group alone would admit enough for a thread of its own. When
/// the budget is spent, the groups take turns. Not thread-safe.
/// </summary>
/// <param name="threads">The number of threads that run the state machines.</param>
internal sealed class WorkBudget(int threads)
{
    /// <summary>
    /// The threads also apply what other nodes have admitted. With three replicas, their backlog is three times this. It cannot be
    /// canceled, so it must be well below the half second that impatient callers wait.
    /// </summary>
    private static readonly TimeSpan PerThread = TimeSpan.FromMilliseconds(50);

    /// <summary>A group that hangs or has stopped never returns its part, so each claim expires.</summary>
    private static readonly TimeSpan ClaimLifetime = TimeSpan.FromSeconds(3);

    /// <summary>A group that has not asked for this long loses its place in the line.</summary>
    private static readonly TimeSpan PlaceLifetime = TimeSpan.FromMilliseconds(250);

    private readonly Queue<Claim> _claims = [];
    private readonly LinkedList<Claim> _line = [];
    private readonly Dictionary<object, LinkedListNode<Claim>> _places = [];
    private TimeSpan _free = threads * PerThread;

    /// <summary>Claims a request's cost. Returns null if the group has to wait. It keeps its place by asking again.</summary>
    internal Claim? TryClaim(object group, TimeSpan cost, TimeSpan now)
    {
        while (_claims.TryPeek(out var oldest) && (oldest.Cost == TimeSpan.Zero || now - oldest.At > ClaimLifetime))
        {
            Return(_claims.Dequeue());
        }

        // However long a request takes, it occupies only one thread.
        var claim = new Claim(group, now) { Cost = cost < PerThread ? cost : PerThread };
        if (!IsTurnOf(group, now))
        {
            Wait(claim);
            return null;
        }

        Leave(group);
        _free -= claim.Cost;
        _claims.Enqueue(claim);
        return claim;
    }

    internal void Return(Claim claim)
    {
        _free += claim.Cost;
        claim.Cost = TimeSpan.Zero;
    }

    /// <summary>Whether anything is left after the groups that have waited longer.</summary>
    private bool IsTurnOf(object group, TimeSpan now)
    {
        var left = _free;
        var place = _line.First;
        while (left > TimeSpan.Zero && place?.Value is { } earlier && earlier.Group != group)
        {
            place = place.Next;
            if (now - earlier.At > PlaceLifetime)
            {
                Leave(earlier.Group);
            }
            else
            {
                left -= earlier.Cost;
            }
        }

        return left > TimeSpan.Zero;
    }

    private void Wait(Claim claim)
    {
        if (_places.TryGetValue(claim.Group, out var place))
        {
            place.Value = claim;
        }
        else
        {
            _places.Add(claim.Group, _line.AddLast(claim));
        }
    }

    private void Leave(object group)
    {
        if (_places.Remove(group, out var place))
        {
            _line.Remove(place);
        }
    }

    /// <summary>The part of the budget that one request has, or waits for.</summary>
    internal sealed record Claim(object Group, TimeSpan At)
    {
        public TimeSpan Cost { get; set; }
    }
}
