using Akka.Actor;

namespace AkkaRaft.Transport;

/// <summary>
/// Limits the memory of the large answers that an actor system is building or sending, on all its interfaces. An answer claims its bytes
/// until its reader has taken them. Claims that do not fit wait, and their readers take turns. Thread-safe.
/// </summary>
/// <param name="capacityBytes">The limit for all readers. One reader gets a quarter of it.</param>
/// <param name="scheduler">Looks for stalled readers while claims wait.</param>
internal sealed class AnswerBudget(long capacityBytes, IScheduler scheduler) : IExtension
{
    /// <summary>How long a reader may take nothing while other readers wait for its memory.</summary>
    public static readonly TimeSpan MaxStall = TimeSpan.FromSeconds(10);

    /// <summary>The same while only its own answers wait. Its process may be paused, and that harms nobody else.</summary>
    public static readonly TimeSpan MaxOwnStall = TimeSpan.FromMinutes(1);

    /// <summary>An answer that is being sent is in memory several times, so the budget is a small part of the heap.</summary>
    private const int HeapsPerBudget = 16;

    /// <summary>More would only make a queue for the network and the processors.</summary>
    private const long MaxCapacityBytes = 256 << 20;

    /// <summary>How many times the capacity the results of commands may take. One reader gets half of that.</summary>
    private const int MaxOverdraft = 6;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();

    /// <summary>The readers that have a waiting claim, in the order of their turns.</summary>
    private readonly LinkedList<AnswerReader> _turns = [];
    private readonly HashSet<AnswerReader> _holders = [];

    /// <summary>How many granted claims refer to each of the values that count only once.</summary>
    private readonly Dictionary<object, int> _references = [];
    private long _usedBytes;
    private bool _isCheckSet;

    /// <summary>The capacity of an actor system's budget.</summary>
    public static long CapacityOfProcess => Math.Min(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / HeapsPerBudget, MaxCapacityBytes);

    public long CapacityBytes => capacityBytes;

    public long UsedBytes => Interlocked.Read(ref _usedBytes);

    private TimeSpan Now => scheduler.MonotonicClock;

    public static AnswerBudget Of(ActorSystem system) => system.WithExtension<AnswerBudget, Provider>();

    /// <summary>Claims room. If the claim is not granted at once, it waits until <see cref="AnswerClaim.OnGranted"/> is called.</summary>
    /// <returns>Whether it was granted at once. In either case, the caller must release it.</returns>
    public bool Request(AnswerClaim claim)
    {
        using var scope = _gate.EnterScope();
        if (TryClaim(claim))
        {
            return true;
        }

        var reader = claim.Reader;
        claim.Place = reader.Waiting.AddLast(claim);
        reader.Turn ??= _turns.AddLast(reader);
        ScheduleCheck();
        return false;
    }

    /// <summary>Claims room if there is some now.</summary>
    public bool TryClaim(AnswerClaim claim)
    {
        using var scope = _gate.EnterScope();
        var mayPass = claim.Reader.Waiting.Count == 0 && !_turns.Any(HoldsUpOthers);
        if (!mayPass || !FitsShare(claim) || !FitsCapacity(claim))
        {
            return false;
        }

        Grant(claim);
        return true;
    }

    /// <summary>Counts a command's result, which has its memory already, so that waiting would free none.</summary>
    /// <returns>False if it must be dropped, because its reader has as much as is left of the overdraft.</returns>
    public bool TryForce(AnswerClaim claim)
    {
        using var scope = _gate.EnterScope();
        if (claim.Reader.UsedBytes >= (MaxOverdraft * capacityBytes) - _usedBytes)
        {
            return false;
        }

        Grant(claim);
        return true;
    }

    /// <summary>Counts an answer that is sent in any case. It may exceed the limits.</summary>
    public void Force(AnswerClaim claim)
    {
        using var scope = _gate.EnterScope();
        Grant(claim);
    }

    /// <summary>Frees a claim's room, or ends its wait. A second call does nothing.</summary>
    public void Release(AnswerClaim claim)
    {
        List<AnswerClaim>? granted;
        lock (_gate)
        {
            if (claim.Place is not null)
            {
                EndWait(claim);
            }
            else if (claim.IsGranted)
            {
                Free(claim);
                claim.Reader.OnProgress(Now);
            }

            granted = GrantWaiting();
        }

        granted?.ForEach(each => each.OnGranted?.Invoke());
    }

    /// <summary>Records that a reader has taken a part of an answer, and how large its next part is.</summary>
    public void OnProgress(AnswerReader reader, long nextBytes)
    {
        using var scope = _gate.EnterScope();
        reader.OnProgress(Now, nextBytes);
    }

    /// <summary>An answer counts as at most half of a limit. So one of any size can be sent, and smaller ones still pass it.</summary>
    private static long ChargeOf(long bytes, long limit) => Math.Min(bytes, limit / 2);

    private long ShareOf(AnswerReader reader) => Math.Min(capacityBytes / 4, reader.MaxBytes);

    private long ChargeOfShared(AnswerClaim claim) => claim.Shared is { } shared ? ChargeOf(shared.Bytes, capacityBytes / 2) : 0;

    private long ChargeOf(AnswerClaim claim)
    {
        var isCounted = claim.Shared is { } shared && _references.ContainsKey(shared);
        return ChargeOf(claim.Bytes, capacityBytes) + (isCounted ? 0 : ChargeOfShared(claim));
    }

    private bool FitsCapacity(AnswerClaim claim) => _usedBytes + ChargeOf(claim) < capacityBytes;

    private bool FitsShare(AnswerClaim claim) =>
        claim.Reader.UsedBytes + ChargeOf(claim.Bytes, ShareOf(claim.Reader)) < ShareOf(claim.Reader);

    /// <summary>
    /// Whether the claims of later readers must wait for this one's, so that it cannot starve. A very large claim lets them pass, or every
    /// answer would wait while the budget drains for it.
    /// </summary>
    private bool HoldsUpOthers(AnswerReader reader) =>
        reader.Waiting.First!.Value is var next && FitsShare(next) && ChargeOf(next) <= capacityBytes / 8;

    private void Grant(AnswerClaim claim)
    {
        var reader = claim.Reader;
        if (_holders.Add(reader))
        {
            reader.OnProgress(Now);
        }

        _usedBytes += ChargeOf(claim);
        reader.UsedBytes += ChargeOf(claim.Bytes, ShareOf(reader));
        reader.Granted.Add(claim);
        claim.IsGranted = true;
        if (claim.Shared is { } shared)
        {
            _references[shared] = _references.GetValueOrDefault(shared) + 1;
        }
    }

    private void Free(AnswerClaim claim)
    {
        if (claim.Shared is { } shared && --_references[shared] == 0)
        {
            _references.Remove(shared);
        }

        var reader = claim.Reader;
        _usedBytes -= ChargeOf(claim);
        reader.UsedBytes -= ChargeOf(claim.Bytes, ShareOf(reader));
        reader.Granted.Remove(claim);
        claim.IsGranted = false;
        if (reader.Granted.Count == 0)
        {
            _holders.Remove(reader);
        }
    }

    private void EndWait(AnswerClaim claim)
    {
        var reader = claim.Reader;
        reader.Waiting.Remove(claim.Place!);
        claim.Place = null;
        if (reader.Waiting.Count == 0)
        {
            _turns.Remove(reader.Turn!);
            reader.Turn = null;
        }
    }

    /// <summary>Grants the waiting claims that fit, one for each reader in turn. Returns them, or null if there are none.</summary>
    private List<AnswerClaim>? GrantWaiting()
    {
        List<AnswerClaim>? granted = null;
        var turn = _turns.First;
        while (turn?.Value is { } reader)
        {
            var next = reader.Waiting.First!.Value;
            if (FitsShare(next) && FitsCapacity(next))
            {
                _turns.Remove(turn);
                _turns.AddLast(turn);
                EndWait(next);
                Grant(next);
                granted ??= [];
                granted.Add(next);
                turn = _turns.First;
            }
            else
            {
                turn = HoldsUpOthers(reader) ? null : turn.Next;
            }
        }

        return granted;
    }

    private void ScheduleCheck()
    {
        if (!_isCheckSet && _turns.Count > 0)
        {
            _isCheckSet = true;
            scheduler.Advanced.ScheduleOnce(CheckInterval, EvictStalled);
        }
    }

    /// <summary>Takes the room away from the readers that have stopped reading, if a claim waits for it.</summary>
    private void EvictStalled()
    {
        List<AnswerClaim> evicted;
        List<AnswerClaim>? granted;
        lock (_gate)
        {
            var now = Now;
            var isShort = _turns.Any(reader => FitsShare(reader.Waiting.First!.Value));
            var stalled = _holders.Where(reader => isShort
                ? now - reader.ExpectedAt >= MaxStall
                : now - reader.ExpectedAt >= MaxOwnStall && reader.Turn is not null);
            evicted = [.. stalled.SelectMany(reader => reader.Granted).Where(claim => !claim.IsBuilding)];
            evicted.ForEach(Free);
            granted = GrantWaiting();
            _isCheckSet = false;
            ScheduleCheck();
        }

        evicted.ForEach(each => each.OnEvicted?.Invoke(each));
        granted?.ForEach(each => each.OnGranted?.Invoke());
    }

    private sealed class Provider : ExtensionIdProvider<AnswerBudget>
    {
        public override AnswerBudget CreateExtension(ExtendedActorSystem system) => new(CapacityOfProcess, system.Scheduler);
    }
}
