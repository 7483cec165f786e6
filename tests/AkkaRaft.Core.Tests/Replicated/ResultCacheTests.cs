using AkkaRaft.Core.Log;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Core.Tests.Replicated;

/// <summary>Regression: clients that died left all their large results in their sessions, until each server ran out of memory.</summary>
public sealed class ResultCacheTests
{
    private const int Large = 10_000;
    private const string Dropped = "dropped";

    private static readonly SessionId Flooding = new(1);
    private static readonly SessionId Modest = new(2);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    private readonly ResultCache<string> _cache = new(capacityBytes: 5 * Large, answer => answer.Length, _ => Dropped);
    private readonly SessionTable<string> _table;

    public ResultCacheTests() => _table = NewTable();

    [Fact]
    public void Results_within_the_limit_are_all_kept()
    {
        Flood(_table, count: 5);

        Assert.Equal([.. Enumerable.Range(1, 5).Select(ResultOf)], Enumerable.Range(1, 5).Select(sequence => Retry(_table, sequence)));
    }

    [Fact]
    public void Beyond_the_limit_the_oldest_result_is_dropped_and_its_command_does_not_apply_again()
    {
        Flood(_table, count: 6);

        Assert.Equal((Dropped, ResultOf(2), ResultOf(6)), (Retry(_table, 1), Retry(_table, 2), Retry(_table, 6)));
        Assert.Equal(5 * Large, _cache.UsedBytes);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(Large / 4)]
    public void A_flood_of_large_results_leaves_an_older_and_smaller_one_alone(int bytes)
    {
        var result = new string('m', bytes);
        _table.Keep(CommandOf(Modest, 1), result);

        Flood(_table, count: 100);

        _table.Judge(CommandOf(Modest, 1), out var answer);
        Assert.Equal(result, answer);
    }

    [Fact]
    public void The_results_of_a_dead_client_make_room_for_those_of_another_group()
    {
        var other = NewTable();
        Flood(_table, count: 5);

        Flood(other, count: 5);

        Assert.Equal((Dropped, ResultOf(1)), (Retry(_table, 5), Retry(other, 1)));
    }

    [Theory]
    [InlineData("acknowledged")]
    [InlineData("closed")]
    [InlineData("opened again")]
    [InlineData("expired")]
    [InlineData("released")]
    public void A_result_that_nobody_can_ask_for_frees_its_room(string cause)
    {
        Flood(_table, count: 7);
        Action end = cause switch
        {
            "acknowledged" => () => _table.Judge(CommandOf(Flooding, 8, acknowledged: 7), out _),
            "closed" => () => _table.Close(Flooding),
            "opened again" => () => _table.Open(Flooding, Timeout),
            "expired" => () => _table.AdvanceTime(2 * Timeout, idle: 2 * Timeout),
            _ => _table.Release,
        };

        end();

        Assert.Equal(0, _cache.UsedBytes);
    }

    [Fact]
    public void A_snapshot_has_the_results_that_were_kept_and_a_restored_table_counts_them()
    {
        Flood(_table, count: 6);
        var capture = _table.Capture();
        _table.Release();

        var restored = new SessionTable<string>(capture, _cache);

        Assert.Equal((Dropped, ResultOf(2)), (Retry(restored, 1), Retry(restored, 2)));
        Assert.Equal(5 * Large, _cache.UsedBytes);
    }

    private static string ResultOf(int sequence) => $"{sequence}".PadRight(Large);

    private static SessionCommand CommandOf(SessionId session, int sequence, int acknowledged = 0) =>
        new(session, sequence, acknowledged, new Command(4, "", new byte[1]));

    private static void Flood(SessionTable<string> table, int count)
    {
        foreach (var sequence in Enumerable.Range(1, count))
        {
            table.Keep(CommandOf(Flooding, sequence), ResultOf(sequence));
        }
    }

    private static string? Retry(SessionTable<string> table, int sequence)
    {
        Assert.Equal(SessionVerdict.Answered, table.Judge(CommandOf(Flooding, sequence), out var answer));
        return answer;
    }

    private SessionTable<string> NewTable()
    {
        var table = new SessionTable<string>(_cache);
        table.Open(Flooding, Timeout);
        table.Open(Modest, Timeout);
        return table;
    }
}
