using AkkaRaft.Core.Admission;

namespace AkkaRaft.Core.Tests;

/// <summary>The limits of the queues and windows. The actor tests cover their behavior under sustained load.</summary>
public sealed class AdmissionTests
{
    private readonly List<string> _dropped = [];

    [Fact]
    public void A_window_grows_with_each_round_trip_up_to_its_limit_and_starts_again_after_a_pause()
    {
        var queue = QueueWith(count: 20_000, sizeBytes: 10);

        var rounds = Enumerable.Range(0, 6).Select(round => RoundTrip(queue, At(round))).ToList();

        Assert.Equal([32, 144, 592, 2384, 4096, 4096], rounds);
        Assert.Equal(32, RoundTrip(queue, At(2000)));
    }

    [Fact]
    public void A_window_holds_at_most_16_MiB_and_always_one_request()
    {
        var queue = QueueWith(count: 100, sizeBytes: 1 << 20);

        Assert.Equal([1, 5, 16, 16], Enumerable.Range(0, 4).Select(round => RoundTrip(queue, At(round))).ToList());
    }

    [Fact]
    public void On_slow_disks_a_window_opens_as_fast_as_on_quick_ones_and_keeps_64_KiB()
    {
        var queue = new RequestQueue<string>(long.MaxValue, At(500), Drop);
        for (var i = 0; i < 1000; i++)
        {
            queue.TryAdd(new Ticket<string>("backlog") { Flow = 1, SizeBytes = 256, ArrivedAt = At(0), Deadline = At(30_000) });
        }

        var started = Enumerable.Range(0, 4).Select(round => RoundTrip(queue, At(3000 * round), milliseconds: 3000)).ToList();

        Assert.Equal([32, 144, 256, 256], started);
    }

    [Fact]
    public void One_flow_gets_half_of_the_memory()
    {
        var queue = new RequestQueue<string>(capacityBytes: 1_000_000, At(500), Drop);

        var added = Enumerable.Range(0, 10).Count(_ => queue.TryAdd(TicketOf("flood", flow: 1, sizeBytes: 100_000)));

        Assert.Equal(5, added);
        Assert.True(queue.TryAdd(TicketOf("quiet", flow: 2, sizeBytes: 100_000)));
    }

    [Fact]
    public void A_late_request_is_dropped_although_an_earlier_one_of_its_flow_has_time()
    {
        var queue = QueueWith(count: 1, sizeBytes: 10);
        queue.TryAdd(new("hurried") { Flow = 1, SizeBytes = 10, ArrivedAt = At(0), Deadline = At(100) });
        queue.TryAdd(TicketOf("last", flow: 1));

        queue.DropLate(At(101));

        Assert.Equal(["hurried"], _dropped);
        Assert.Equal(["flood", "last"], queue.TakeAll());
    }

    [Fact]
    public void A_new_flow_goes_first()
    {
        var queue = QueueWith(count: 100, sizeBytes: 10);
        RoundTrip(queue, At(0));

        queue.TryAdd(TicketOf("quiet", flow: 2));

        Assert.Equal("quiet", queue.Next(At(1))!.Request);
    }

    [Fact]
    public void A_stream_of_new_flows_does_not_starve_a_known_one()
    {
        var queue = QueueWith(count: 1, sizeBytes: 10);
        RoundTrip(queue, At(0));
        for (var flow = 2; flow < 100; flow++)
        {
            queue.TryAdd(TicketOf("new", flow));
        }

        queue.TryAdd(TicketOf("known", flow: 1));

        Assert.Equal("known", queue.Next(At(1))!.Request);
    }

    [Fact]
    public void Admission_pauses_while_the_state_machine_hangs_and_the_waiting_requests_are_dropped()
    {
        var control = new AdmissionControl<string>(long.MaxValue, typeOf: _ => 0, Drop);
        control.Commands.TryAdd(TicketOf("hangs", flow: 1));
        control.Commands.TryAdd(TicketOf("waits", flow: 1));
        control.OnIssued(control.Admit(At(0))!, At(0));

        Assert.Null(control.Admit(At(301)));
        control.DropLate(At(5001));

        Assert.Equal(["waits"], _dropped);
    }

    [Fact]
    public void A_client_shortens_a_standing_queue_whose_excess_the_server_drops()
    {
        var queue = new RequestQueue<string>(long.MaxValue, At(500), Drop);

        // Each request waits for two seconds. Once the queue has stopped growing, the server drops every fourth.
        for (var now = 0; now < 9000; now += 50)
        {
            queue.TryAdd(TicketAt("flood", now, timeLeftMs: 5000));
            if (now < 2000 || queue.Next(At(now)) is not { } next)
            {
                continue;
            }

            queue.Start(next, At(now));
            next.Release();
            if (now > 5000 && now % 200 == 0)
            {
                queue.OnShed(next, At(now), queueDelay: At(1000));
            }
        }

        Assert.InRange(queue.Count, 0, 10);
    }

    [Fact]
    public void A_few_drops_by_the_server_do_not_shorten_the_queue_of_callers_who_wait_for_their_answers()
    {
        var queue = new RequestQueue<string>(long.MaxValue, At(500), Drop);

        // Sixty callers send again as soon as their request ends, so each waits for three seconds. The server drops four in a row.
        for (var now = 0; now < 15_000; now += 50)
        {
            if (now >= 3000 && queue.Next(At(now)) is { } next)
            {
                queue.Start(next, At(now));
                next.Release();
                if (now is >= 8000 and < 8200)
                {
                    queue.OnShed(next, At(now), queueDelay: At(1000));
                }
            }

            queue.TryAdd(TicketAt("caller", now, timeLeftMs: 5000));
        }

        Assert.Empty(_dropped);
    }

    [Fact]
    public void A_stall_drops_only_the_late_requests_of_callers_who_wait_for_their_answers()
    {
        var queue = new RequestQueue<string>(long.MaxValue, At(500), Drop);

        // Eighty callers send again as soon as their request ends, so each waits for four seconds. Nothing starts from 8 s to 9.5 s.
        for (var now = 0; now < 20_000; now += 50)
        {
            queue.DropLate(At(now));
            if (now is (>= 4000 and < 8000) or >= 9500 && queue.Next(At(now)) is { } next)
            {
                queue.Start(next, At(now));
                next.Complete(At(now));
            }

            while (queue.Count < Math.Min(80, 1 + (now / 50)))
            {
                queue.TryAdd(TicketAt(now < 9500 ? "before" : "after", now, timeLeftMs: 4500));
            }
        }

        Assert.Contains("before", _dropped);
        Assert.DoesNotContain("after", _dropped);
    }

    [Theory]
    [InlineData(1100, false)]
    [InlineData(1400, true)]
    public void Requests_that_still_have_time_are_dropped_only_if_the_queue_is_clearly_above_its_target(int timeLeftMs, bool areDropped)
    {
        var queue = new RequestQueue<string>(long.MaxValue, maxDelay: At(1000), Drop);

        // Three requests arrive while two are served, so the queue grows until the hurried ones expire.
        for (var now = 0; now < 10_000; now += 50)
        {
            queue.TryAdd(TicketAt("hurried", now, timeLeftMs));
            if (now % 100 == 0)
            {
                queue.TryAdd(TicketAt("patient", now, timeLeftMs: 5000));
            }

            var next = queue.Next(At(now))!;
            queue.Start(next, At(now));
            next.Complete(At(now));
        }

        Assert.Contains("hurried", _dropped);
        Assert.Equal(areDropped, _dropped.Contains("patient"));
    }

    [Fact]
    public void The_pacer_remembers_a_limited_number_of_types()
    {
        var pacer = new Pacer();
        for (var type = 0; type <= Pacer.MaxTypes; type++)
        {
            pacer.Learn(type, At(1));
        }

        Assert.Equal((At(20), At(1)), (pacer.CostOf(0), pacer.CostOf(Pacer.MaxTypes)));
    }

    [Fact]
    public void Groups_that_share_their_threads_admit_one_budget_and_take_turns()
    {
        var groups = FloodedGroups(count: 5, costMs: 50);

        var first = groups.ConvertAll(group => group.Admit(At(100)));
        groups[0].OnEnded(first[0]!, At(50), At(150));

        Assert.Equal([true, true, true, false, false], first.ConvertAll(ticket => ticket is not null));
        Assert.Equal([false, false, false, true, false], groups.ConvertAll(group => group.Admit(At(150)) is not null));
    }

    [Fact]
    public void Groups_that_hang_or_stop_lose_their_claims_and_their_places()
    {
        var groups = FloodedGroups(count: 7, costMs: 50);
        groups.ForEach(group => group.Admit(At(100)));

        Assert.Null(groups[6].Admit(At(3100)));
        Assert.NotNull(groups[6].Admit(At(3101)));
    }

    [Fact]
    public void A_few_quick_requests_need_no_budget()
    {
        var groups = FloodedGroups(count: 30, costMs: 1);

        var admitted = groups.ConvertAll(group => Enumerable.Range(0, 10).Count(_ => group.Admit(At(100)) is not null));

        Assert.Equal((10, 2), (admitted[0], admitted[^1]));
    }

    private static TimeSpan At(int milliseconds) => TimeSpan.FromMilliseconds(milliseconds);

    private static Ticket<string> TicketOf(string name, int flow, int sizeBytes = 10) =>
        new(name) { Flow = flow, SizeBytes = sizeBytes, ArrivedAt = At(0), Deadline = At(5000) };

    private static Ticket<string> TicketAt(string name, int now, int timeLeftMs) =>
        new(name) { Flow = 1, SizeBytes = 10, ArrivedAt = At(now), Deadline = At(now + timeLeftMs) };

    /// <summary>Starts as many requests as fit, and completes them after that many milliseconds.</summary>
    private static int RoundTrip(RequestQueue<string> queue, TimeSpan now, int milliseconds = 1)
    {
        List<Ticket<string>> started = [];
        while (queue.Next(now) is { } ticket)
        {
            queue.Start(ticket, now);
            started.Add(ticket);
        }

        started.ForEach(ticket => ticket.Complete(now + At(milliseconds)));
        return started.Count;
    }

    private RequestQueue<string> QueueWith(int count, int sizeBytes)
    {
        var queue = new RequestQueue<string>(long.MaxValue, At(500), Drop);
        for (var i = 0; i < count; i++)
        {
            queue.TryAdd(TicketOf("flood", flow: 1, sizeBytes));
        }

        return queue;
    }

    /// <summary>Returns groups on one thread. Each knows what its commands cost, and has more of them waiting.</summary>
    private List<AdmissionControl<string>> FloodedGroups(int count, int costMs)
    {
        var budget = new WorkBudget(threads: 1);
        var groups = Enumerable.Range(0, count).Select(_ => new AdmissionControl<string>(long.MaxValue, _ => 0, Drop, budget)).ToList();
        foreach (var group in groups)
        {
            for (var i = 0; i < 20; i++)
            {
                group.Commands.TryAdd(TicketOf("flood", flow: 1));
            }

            group.OnEnded(group.Admit(At(0))!, At(costMs), At(costMs));
        }

        return groups;
    }

    private void Drop(Ticket<string> ticket) => _dropped.Add(ticket.Request);
}
