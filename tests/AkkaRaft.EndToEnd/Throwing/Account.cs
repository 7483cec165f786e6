using System.Collections.Immutable;

namespace AkkaRaft.EndToEnd.Throwing;

/// <summary>The numbers that one caller has booked. It stays small, because it lists only the numbers that are missing.</summary>
/// <param name="Next">The number after the highest one.</param>
/// <param name="Gaps">The lower numbers that are not booked.</param>
/// <param name="Repeats">How often a number was booked again.</param>
/// <param name="Traces">How many changes and timers of failing commands took effect.</param>
/// <param name="LastTick">When the periodic timer last succeeded, if it belongs to this account.</param>
internal sealed record Account(int Next, ImmutableSortedSet<int> Gaps, int Repeats, int Traces, DateTimeOffset LastTick)
{
    public static Account Empty { get; } = new(0, [], 0, 0, DateTimeOffset.UnixEpoch);

    public bool Has(int number) => number < Next && !Gaps.Contains(number);

    public int CountBookings() => Next - Gaps.Count;

    public Account Book(int number)
    {
        if (Has(number))
        {
            return this with { Repeats = Repeats + 1 };
        }

        // A command with an unknown outcome can commit after its successors.
        if (number < Next)
        {
            return this with { Gaps = Gaps.Remove(number) };
        }

        return this with { Next = number + 1, Gaps = Gaps.Union(Enumerable.Range(Next, number - Next)) };
    }

    /// <summary>Leaves out the timer, which goes on while the run compares the accounts of the hosts.</summary>
    public override string ToString() => $"below {Next} without [{string.Join(", ", Gaps)}], {Repeats} repeats, {Traces} traces";
}
