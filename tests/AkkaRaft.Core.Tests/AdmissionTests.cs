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
        var queue = new RequestQueue<Request>(long.MaxValue, Drop);
        for (var i = 0; i < 1000; i++)
        {
            queue.TryAdd(new Ticket<Request>(new("backlog")) { Flow = 1, SizeBytes = 256, ArrivedAt = At(0), Deadline = At(30_000) });
        }

        var started = Enumerable.Range(0, 4).Select(round => RoundTrip(queue, At(3000 * round), milliseconds: 3000)).ToList();

        Assert.Equal([32, 144, 256, 256], started);
    }

    [Fact]
    public void One_flow_gets_half_of_the_memory()
    {
        var queue = new RequestQueue<Request>(capacityBytes: 1_000_000, Drop);

        var added = Enumerable.Range(0, 10).Count(_ => queue.TryAdd(TicketOf("flood", flow: 1, sizeBytes: 100_000)));

        Assert.Equal(5, added);
        Assert.True(queue.TryAdd(TicketOf("quiet", flow: 2, sizeBytes: 100_000)));
    }

    [Fact]
    public void A_late_request_is_dropped_although_an_earlier_one_of_its_flow_has_time()
    {
        var queue = QueueWith(count: 1, sizeBytes: 10);
        queue.TryAdd(new(new("hurried")) { Flow = 1, SizeBytes = 10, ArrivedAt = At(0), Deadline = At(100) });
        queue.TryAdd(TicketOf("last", flow: 1));

        queue.DropLate(At(101));

        Assert.Equal(["hurried"], _dropped);
        Assert.Equal(["flood", "last"], queue.TakeAll().Select(request => request.Name));
    }

    [Fact]
    public void A_new_flow_goes_first()
    {
        var queue = QueueWith(count: 100, sizeBytes: 10);
        RoundTrip(queue, At(0));

        queue.TryAdd(TicketOf("quiet", flow: 2));

        Assert.Equal("quiet", queue.Next(At(1))!.Request.Name);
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

        Assert.Equal("known", queue.Next(At(1))!.Request.Name);
    }

    [Fact]
    public void Admission_pauses_while_the_state_machine_hangs_and_the_waiting_requests_are_dropped()
    {
        var control = new AdmissionControl<Request>(long.MaxValue, typeOf: _ => 0, Drop);
        control.Commands.TryAdd(TicketOf("hangs", flow: 1));
        control.Commands.TryAdd(TicketOf("waits", flow: 1));
        control.OnIssued(control.Admit(At(0))!, At(0));

        Assert.Null(control.Admit(At(301)));
        control.DropLate(At(5001));

        Assert.Equal(["waits"], _dropped);
    }

    [Theory]
    [InlineData(true, new[] { "second", "first", "old", "third" })]
    [InlineData(false, new[] { "old", "first", "second", "third" })]
    public void Each_dropped_request_lets_one_later_request_go_first(bool favorsNewest, string[] expected)
    {
        var queue = new RequestQueue<Request>(long.MaxValue, Drop, favorsNewest);
        queue.TryAdd(TicketAt("expired", now: 0, timeLeftMs: 100));
        queue.TryAdd(TicketAt("canceled", now: 0, timeLeftMs: 5000));
        queue.TryAdd(TicketAt("old", now: 0, timeLeftMs: 5000));

        queue.DropLate(At(101));
        Array.ForEach(["first", "second", "third"], name => queue.TryAdd(TicketAt(name, now: 101, timeLeftMs: 5000)));

        Assert.Equal(expected, StartAll(queue, At(101)));
    }

    [Fact]
    public void The_same_holds_for_callers_who_each_have_a_flow_of_their_own()
    {
        var queue = new RequestQueue<Request>(long.MaxValue, Drop);
        queue.TryAdd(TicketOf("canceled", flow: 1));
        queue.TryAdd(TicketOf("old", flow: 2));

        queue.DropLate(At(0));
        queue.TryAdd(TicketOf("first", flow: 3));
        queue.TryAdd(TicketOf("second", flow: 4));

        Assert.Equal(["first", "old", "second"], StartAll(queue, At(0)));
    }

    [Fact]
    public void A_queue_that_has_been_empty_keeps_the_order_again()
    {
        var queue = QueueWith(count: 10, sizeBytes: 10);
        queue.DropLate(At(5001));

        Array.ForEach(["first", "second", "third"], name => queue.TryAdd(TicketAt(name, now: 5001, timeLeftMs: 5000)));

        Assert.Equal(["first", "second", "third"], StartAll(queue, At(5001)));
    }

    [Theory]
    [InlineData(800, "giving up")]
    [InlineData(900, "younger")]
    [InlineData(1100, "younger")]
    public void A_request_is_deferred_while_its_caller_is_expected_to_give_up_before_it_could_end(int now, string expected)
    {
        var queue = QueueWithLatency(100);
        queue.TryAdd(GivingUpAt(1000, "giving up"));
        queue.TryAdd(TicketOf("younger", flow: 1));

        Assert.Equal(expected, queue.Next(At(now))!.Request.Name);
    }

    [Fact]
    public void A_deferred_request_also_lets_one_later_request_go_first()
    {
        var queue = QueueWithLatency(100);
        queue.TryAdd(GivingUpAt(1000, "giving up"));
        queue.TryAdd(TicketOf("old", flow: 1));
        queue.Next(At(1000));

        Array.ForEach(["first", "second"], name => queue.TryAdd(TicketAt(name, now: 1000, timeLeftMs: 5000)));

        Assert.Equal(["first", "old", "second", "giving up"], StartAll(queue, At(1000)));
    }

    [Fact]
    public void Deferred_requests_whose_callers_have_stayed_go_first_and_in_their_order()
    {
        var queue = QueueWithLatency(100);
        queue.TryAdd(GivingUpAt(1000, "first"));
        queue.TryAdd(GivingUpAt(1000, "second"));
        queue.TryAdd(TicketOf("younger", flow: 1));
        Assert.Equal("younger", queue.Next(At(1000))!.Request.Name);

        queue.DropLate(At(1200));

        Assert.Equal(["first", "second", "younger"], StartAll(queue, At(1200)));
    }

    [Fact]
    public void If_all_requests_are_deferred_the_newest_starts()
    {
        var queue = QueueWithLatency(100);
        Array.ForEach(["first", "second", "third"], name => queue.TryAdd(GivingUpAt(1000, name)));

        Assert.Equal(["third", "second", "first"], StartAll(queue, At(1000)));
    }

    [Fact]
    public void Deferred_requests_count_against_the_memory_and_keep_their_flow_known()
    {
        var queue = new RequestQueue<Request>(capacityBytes: 2000, Drop);
        queue.TryAdd(GivingUpAt(0, "first"));
        queue.TryAdd(GivingUpAt(0, "second"));
        queue.TryAdd(TicketOf("other", flow: 2));
        queue.Start(queue.Next(At(1))!, At(1));

        Assert.False(queue.TryAdd(TicketAt("too much", now: 2000, timeLeftMs: 5000)));
        Assert.Equal(["first", "second"], queue.TakeAll().Select(request => request.Name));
    }

    [Theory]
    [InlineData("expired", 5000, 2, true)]
    [InlineData("expired", 5000, 3, false)]
    [InlineData("expired", 1000, 0, false)]
    [InlineData("canceled", 5000, 0, false)]
    public void An_expiry_in_a_growing_queue_drops_the_requests_in_the_last_third_of_such_a_timeout(
        string name, int timeoutMs, int started, bool isDropped)
    {
        var queue = QueueWith(count: started, sizeBytes: 10);
        Add(name, deadline: 100, timeoutMs);
        Add("old", deadline: 1700, timeout: 5000);
        Add("young", deadline: 1800, timeout: 5000);
        for (var i = 0; i < started; i++)
        {
            queue.Start(queue.Next(At(0))!, At(0));
        }

        queue.DropLate(At(101));
        queue.DropLate(At(1000));

        Assert.Equal(isDropped ? [name, "old"] : [name], _dropped);

        void Add(string name, int deadline, int timeout) =>
            queue.TryAdd(new(new(name)) { Flow = 1, SizeBytes = 10, ArrivedAt = At(0), Deadline = At(deadline), Timeout = At(timeout) });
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
        var groups = FloodedGroups(count: 5, costMs: 20);

        var first = groups.ConvertAll(group => group.Admit(At(100)));
        groups[0].OnEnded(first[0]!, At(50), At(150));

        Assert.Equal([true, true, true, false, false], first.ConvertAll(ticket => ticket is not null));
        Assert.Equal([false, false, false, true, false], groups.ConvertAll(group => group.Admit(At(150)) is not null));
    }

    [Fact]
    public void Groups_that_hang_or_stop_lose_their_claims_and_their_places()
    {
        var groups = FloodedGroups(count: 7, costMs: 20);
        groups.ForEach(group => group.Admit(At(100)));

        Assert.Null(groups[6].Admit(At(3100)));
        Assert.NotNull(groups[6].Admit(At(3101)));
    }

    [Fact]
    public void A_thread_is_given_50_ms_of_work_that_cannot_be_canceled()
    {
        var groups = FloodedGroups(count: 30, costMs: 5);

        Assert.Equal(10, groups.Count(group => group.Admit(At(100)) is not null));
    }

    [Fact]
    public void A_few_quick_requests_need_no_budget()
    {
        var groups = FloodedGroups(count: 30, costMs: 1);

        var admitted = groups.ConvertAll(group => Enumerable.Range(0, 10).Count(_ => group.Admit(At(100)) is not null));

        Assert.Equal((10, 2), (admitted[0], admitted[^1]));
    }

    private static TimeSpan At(int milliseconds) => TimeSpan.FromMilliseconds(milliseconds);

    private static Ticket<Request> TicketOf(string name, int flow, int sizeBytes = 10) =>
        new(new(name)) { Flow = flow, SizeBytes = sizeBytes, ArrivedAt = At(0), Deadline = At(5000) };

    private static Ticket<Request> TicketAt(string name, int now, int timeLeftMs) =>
        new(new(name)) { Flow = 1, SizeBytes = 10, ArrivedAt = At(now), Deadline = At(now + timeLeftMs) };

    private static Ticket<Request> GivingUpAt(int milliseconds, string name) =>
        new(new(name, At(milliseconds))) { Flow = 1, SizeBytes = 10, ArrivedAt = At(0), Deadline = At(5000) };

    private static List<string> StartAll(RequestQueue<Request> queue, TimeSpan now)
    {
        List<string> started = [];
        while (queue.Next(now) is { } ticket)
        {
            queue.Start(ticket, now);
            started.Add(ticket.Request.Name);
        }

        return started;
    }

    /// <summary>Starts as many requests as fit, and completes them after that many milliseconds.</summary>
    private static int RoundTrip(RequestQueue<Request> queue, TimeSpan now, int milliseconds = 1)
    {
        List<Ticket<Request>> started = [];
        while (queue.Next(now) is { } ticket)
        {
            queue.Start(ticket, now);
            started.Add(ticket);
        }

        started.ForEach(ticket => ticket.Complete(now + At(milliseconds)));
        return started.Count;
    }

    private RequestQueue<Request> QueueWith(int count, int sizeBytes)
    {
        var queue = new RequestQueue<Request>(long.MaxValue, Drop);
        for (var i = 0; i < count; i++)
        {
            queue.TryAdd(TicketOf("flood", flow: 1, sizeBytes));
        }

        return queue;
    }

    /// <summary>Returns an empty queue whose last two round trips have taken this long.</summary>
    private RequestQueue<Request> QueueWithLatency(int milliseconds)
    {
        var queue = QueueWith(count: 40, sizeBytes: 10);
        RoundTrip(queue, At(0), milliseconds);
        RoundTrip(queue, At(milliseconds), milliseconds);
        return queue;
    }

    /// <summary>Returns groups on one thread. Each knows what its commands cost, and has more of them waiting.</summary>
    private List<AdmissionControl<Request>> FloodedGroups(int count, int costMs)
    {
        var budget = new WorkBudget(threads: 1);
        var groups = Enumerable.Range(0, count).Select(_ => new AdmissionControl<Request>(long.MaxValue, _ => 0, Drop, budget)).ToList();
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

    private void Drop(Ticket<Request> ticket) => _dropped.Add(ticket.Request.Name);

    private sealed record Request(string Name, TimeSpan? GivesUpAt = null) : ICaller
    {
        public bool IsCanceled => Name == "canceled";
    }
}
