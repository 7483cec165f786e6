using AkkaRaft.TestKit;
using AkkaRaft.Transport;

namespace AkkaRaft.Tests.Transport;

/// <summary>The budget has 1,600 bytes, so a reader's share is 400. The kit only supplies the clock.</summary>
public sealed class AnswerBudgetTests : RaftTestKit
{
    private readonly AnswerBudget _budget;
    private readonly List<string> _granted = [];
    private readonly List<string> _evicted = [];

    public AnswerBudgetTests() => _budget = new AnswerBudget(capacityBytes: 1600, Sys.Scheduler);

    [Fact]
    public void A_reader_that_has_used_its_share_waits_while_others_pass()
    {
        var greedy = new AnswerReader();
        var claims = Enumerable.Range(0, 5).Select(number => Request($"greedy {number}", greedy, 100)).ToList();

        Request("modest", new AnswerReader(), 100);
        Assert.Equal(["greedy 0", "greedy 1", "greedy 2", "modest"], _granted);

        _budget.Release(claims[0]);
        Assert.Equal(["greedy 3"], _granted[4..]);
    }

    [Fact]
    public void One_reader_of_results_gets_half_of_the_overdraft_and_another_still_gets_its_own()
    {
        var greedy = new AnswerReader();

        var forced = Enumerable.Range(0, 100).Count(_ => _budget.TryForce(new AnswerClaim(greedy, 100)));

        Assert.Equal(48, forced);
        Assert.True(_budget.TryForce(new AnswerClaim(new AnswerReader(), 100)));
    }

    [Fact]
    public void Readers_take_turns_when_the_budget_is_used()
    {
        var blockers = Fill();
        var first = new AnswerReader();
        Request("first 0", first, 100);
        Request("first 1", first, 100);
        Request("second", new AnswerReader(), 100);
        Assert.Empty(_granted);

        _budget.Release(blockers[0]);

        Assert.Equal(["first 0", "second", "first 1"], _granted);
    }

    [Fact]
    public void One_answer_beyond_the_budget_is_sent_at_a_time_and_smaller_ones_pass_both()
    {
        var huge = Request("huge", new AnswerReader(), 1_000_000);
        Request("next huge", new AnswerReader(), 1_000_000);
        Request("small", new AnswerReader(), 100);
        Assert.Equal(["huge", "small"], _granted);

        _budget.Release(huge);

        Assert.Equal("next huge", _granted[^1]);
    }

    [Fact]
    public void Later_claims_do_not_starve_an_ordinary_one_that_is_a_little_larger()
    {
        Fill();
        _budget.Release(Request("leaves", new AnswerReader(), 10));
        Request("ordinary", new AnswerReader(), 200);

        Assert.False(_budget.TryClaim(new AnswerClaim(new AnswerReader(), 10)));
    }

    [Fact]
    public void A_value_that_many_answers_share_counts_once_until_the_last_is_sent()
    {
        var value = new byte[300];
        var claims = Enumerable.Range(0, 20)
            .Select(_ => new AnswerClaim(new AnswerReader(), 10) { Shared = new SharedBytes(value, value.Length) }).ToList();

        Assert.All(claims, claim => Assert.True(_budget.TryClaim(claim)));
        Assert.Equal(500, _budget.UsedBytes);

        claims[..^1].ForEach(_budget.Release);
        Assert.Equal(310, _budget.UsedBytes);
        _budget.Release(claims[^1]);
        Assert.Equal(0, _budget.UsedBytes);
    }

    [Fact]
    public async Task A_stalled_reader_loses_its_room_to_one_that_waits_but_a_slow_reader_keeps_its_own()
    {
        var slow = new AnswerReader();
        Request("stalled", new AnswerReader(), 790);
        Request("slow", slow, 790);
        Request("waiting", new AnswerReader(), 100);

        await Advance(AnswerBudget.MaxStall / 2);
        _budget.OnProgress(slow, nextBytes: 0);
        Assert.Empty(_evicted);
        await Advance(AnswerBudget.MaxStall * 0.7);

        Assert.Equal(["stalled"], _evicted);
        Assert.Equal("waiting", _granted[^1]);
    }

    [Fact]
    public async Task A_stalled_reader_keeps_its_room_while_nobody_needs_it()
    {
        Request("stalled", new AnswerReader(), 790);

        await Advance(2 * AnswerBudget.MaxOwnStall);

        Assert.Empty(_evicted);
    }

    [Fact]
    public async Task An_answer_that_the_server_is_slow_to_build_keeps_its_room()
    {
        Request("slow to build", new AnswerReader(), 800).IsBuilding = true;
        Request("waiting", new AnswerReader(), 800);

        await Advance(2 * AnswerBudget.MaxStall);

        Assert.Empty(_evicted);
    }

    [Fact]
    public async Task A_reader_whose_unread_answers_hold_up_only_its_own_has_a_minute()
    {
        var reader = new AnswerReader();
        Request("unread", reader, 300);
        Request("next", reader, 300);

        await Advance(AnswerBudget.MaxOwnStall - TimeSpan.FromSeconds(2));
        Assert.Empty(_evicted);
        await Advance(TimeSpan.FromSeconds(4));

        Assert.Equal(["unread"], _evicted);
        Assert.Equal(["unread", "next"], _granted);
    }

    /// <summary>Uses all but 100 bytes.</summary>
    private List<AnswerClaim> Fill()
    {
        List<AnswerClaim> claims = [new(new AnswerReader(), 750), new(new AnswerReader(), 750)];
        claims.ForEach(_budget.Force);
        return claims;
    }

    private AnswerClaim Request(string name, AnswerReader reader, long bytes)
    {
        var claim = new AnswerClaim(reader, bytes) { OnGranted = () => _granted.Add(name), OnEvicted = _ => _evicted.Add(name) };
        if (_budget.Request(claim))
        {
            _granted.Add(name);
        }

        return claim;
    }
}
