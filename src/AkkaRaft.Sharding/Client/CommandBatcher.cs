using AkkaRaft.Client;

namespace AkkaRaft.Sharding.Client;

/// <summary>
/// Sends a node's commands in batches: while many commands are in progress, the next ones wait for each other. A sync or an envelope costs
/// about the same for one command as for fifty. But the groups answer at different times, so without this their callers would come back
/// in ever smaller batches.
/// </summary>
/// <remarks>
/// Holding the outbox while the journal syncs would save no syncs, and would let a slow disk delay the messages of all groups.
/// </remarks>
/// <param name="maxDelay">How long after a batch the next one leaves at the latest.</param>
internal sealed class CommandBatcher(TimeSpan maxDelay)
{
    /// <summary>
    /// How many groups must have commands in progress before any command is held back. So a light load never waits, nor does anyone wait
    /// for a slow group.
    /// </summary>
    public const int MinGroups = 4;

    /// <summary>
    /// The most commands that are held back. A larger batch would save little, and leave the nodes idle while it is gathered.
    /// </summary>
    public const int MaxHeld = 256;

    /// <summary>
    /// A batch leaves once it is this many times as large as the rest of the previous one. So callers who come back with their next command
    /// wait for three quarters of their batch, and not for all of it.
    /// </summary>
    private const int Overtaking = 3;

    /// <summary>For each group that has held back a batch for the whole delay, a command that it has not answered since.</summary>
    private readonly Dictionary<int, Call> _overdue = [];
    private List<Call> _held = [];

    /// <summary>The commands of the last batch. Those of earlier batches are slow, and must not hold back others again.</summary>
    private List<Call> _underWay = [];
    private TimeSpan _sentAt;

    public bool IsHolding => _held.Count > 0;

    public void Hold(Call command) => _held.Add(command);

    /// <summary>How long the held commands may still have to wait.</summary>
    public TimeSpan TimeLeft(TimeSpan now) => maxDelay - (now - _sentAt);

    /// <summary>Returns the next batch in the order of arrival, or nothing if it must wait.</summary>
    public IReadOnlyList<Call> TakeIfDue(TimeSpan now)
    {
        ForgetEnded();
        if (IsWorthWaiting())
        {
            if (TimeLeft(now) > TimeSpan.Zero)
            {
                return [];
            }

            // These groups may be stuck, or have no majority. Their next commands would make each batch wait for the whole delay.
            _underWay.ForEach(command => _overdue[command.Group] = command);
        }

        return Take(now);
    }

    public IReadOnlyList<Call> Take(TimeSpan now)
    {
        var batch = _held;
        _held = [];
        _underWay = batch.FindAll(command => !_overdue.ContainsKey(command.Group));
        _sentAt = now;
        return batch;
    }

    /// <summary>
    /// Forgets the commands that have ended. Call this now and then, so that an idle node does not keep its last commands and results in
    /// memory.
    /// </summary>
    public void ForgetEnded()
    {
        _underWay.RemoveAll(command => command.IsDone);
        foreach (var (group, command) in _overdue)
        {
            if (command.IsDone)
            {
                _overdue.Remove(group);
            }
        }
    }

    private bool IsWorthWaiting() => _held.Count < Math.Min(Overtaking * _underWay.Count, MaxHeld)
        && _underWay.DistinctBy(command => command.Group).Take(MinGroups).Count() == MinGroups;
}
