namespace AkkaRaft.EndToEnd.Throwing;

/// <summary>What all callers have been told so far, and what that means for the state of a host.</summary>
internal sealed class CallHistory(string folder)
{
    private readonly CallOutcome[][] _bookings = ReadAll<Book>(folder);
    private readonly CallOutcome[][] _failures = ReadAll<Spoil>(folder);

    public int Count(CallOutcome outcome) => _bookings.Concat(_failures).Sum(outcomes => outcomes.Count(told => told == outcome));

    /// <summary>Whether each caller has had a success with a command that it sent later, and some later command has failed.</summary>
    public bool HasProgressedSince(CallHistory earlier)
    {
        var callers = Enumerable.Range(0, Variant.Callers);
        return callers.All(caller => _bookings[caller].Skip(earlier._bookings[caller].Length).Contains(CallOutcome.Acknowledged))
            && callers.Any(caller => _failures[caller].Skip(earlier._failures[caller].Length).Contains(CallOutcome.Failed));
    }

    public IEnumerable<string> WrongAnswers()
    {
        for (var caller = 0; caller < Variant.Callers; caller++)
        {
            foreach (var (number, outcome) in _bookings[caller].Index())
            {
                if (outcome == CallOutcome.Failed && !Book.MayNeedFixes(number))
                {
                    yield return $"{Booking(caller, number)} failed, but it does not throw";
                }
            }

            if (Array.IndexOf(_failures[caller], CallOutcome.Acknowledged) is var acknowledged and >= 0)
            {
                yield return $"{new Spoil(caller, acknowledged)} was acknowledged, but it throws";
            }
        }
    }

    /// <summary>Compares the report of a host with the answers. The callers must have stopped.</summary>
    public IEnumerable<string> Contradictions(HostReport report) =>
        report.Accounts.SelectMany((account, caller) => Contradictions(caller, account))
            .Concat(report.Groups.SelectMany(group => Contradictions(group, report.Accounts)));

    /// <summary>Compares what a host's subscriber has got from a group with the answers, and with the accounts on that host.</summary>
    public IEnumerable<string> WrongEvents(int node, GroupReport group, IReadOnlyList<Account> accounts)
    {
        var events = EventRecord.Read(folder, node, group.Number);
        HashSet<Booked> seen = [];
        foreach (var booked in events)
        {
            var (caller, number) = booked;
            if (!accounts[caller].Has(number))
            {
                var outcome = _bookings[caller][number];
                yield return $"the subscriber got the event of {Booking(caller, number)}, which is not applied; its outcome is {outcome}";
            }

            if (!seen.Add(booked))
            {
                yield return $"the subscriber got the event of {Booking(caller, number)} twice";
            }
        }

        if (events.Count != group.Events)
        {
            yield return $"the subscriber got {events.Count} of the {group.Events} events of group {group.Number}";
        }
    }

    private static string Booking(int caller, int number) => $"booking {number} of caller {caller}";

    private static CallOutcome[][] ReadAll<TCommand>(string folder) =>
        [.. Enumerable.Range(0, Variant.Callers).Select(caller => CallRecord.Read<TCommand>(folder, caller))];

    private static IEnumerable<string> Contradictions(GroupReport group, IReadOnlyList<Account> accounts)
    {
        // Each booking publishes one event. Any other event comes from a failing command.
        var bookings = group.Callers.Sum(caller => accounts[caller].CountBookings());
        if (group.Events != bookings)
        {
            yield return $"group {group.Number} has {group.Events} events for {bookings} bookings";
        }

        if (group.Timers != 1)
        {
            yield return $"group {group.Number} has {group.Timers} timers instead of only the periodic one";
        }
    }

    private IEnumerable<string> Contradictions(int caller, Account account)
    {
        var outcomes = _bookings[caller];
        if (account.Next > outcomes.Length)
        {
            yield return $"{Booking(caller, account.Next - 1)} is applied, but was never sent";
        }

        foreach (var (number, outcome) in outcomes.Index())
        {
            if (outcome == CallOutcome.Acknowledged && !account.Has(number))
            {
                yield return $"{Booking(caller, number)} was acknowledged, but is not applied";
            }

            if (outcome == CallOutcome.Rejected && account.Has(number))
            {
                yield return $"{Booking(caller, number)} was rejected, but is applied";
            }

            if (outcome == CallOutcome.Failed && account.Has(number))
            {
                yield return $"{Booking(caller, number)} failed, but is applied";
            }
        }
    }
}
