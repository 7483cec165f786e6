using AkkaRaft.Core;
using AkkaRaft.Node.Commands.Monitoring;

namespace AkkaRaft.Node.Tests.Commands;

public sealed class FoldedLogTests
{
    private int _read;

    [Fact]
    public async Task The_ticks_of_a_lease_take_one_line_and_do_not_hide_the_commands_before_them()
    {
        var lines = await TailAsync(last: 1000, isCommand: index => index is <= 5 or 900, count: 5);

        Assert.Equal([(4, 4), (5, 5), (6, 899), (900, 900), (901, 1000)], lines);
    }

    [Fact]
    public async Task Without_ticks_only_the_last_entries_are_read()
    {
        var lines = await TailAsync(last: 1000, isCommand: _ => true, count: 2);

        Assert.Equal([(999, 999), (1000, 1000)], lines);
        Assert.Equal(2, _read);
    }

    [Fact]
    public async Task The_search_for_commands_has_a_limit()
    {
        var lines = await TailAsync(last: 10 * FoldedLog.MaxSearched, isCommand: _ => false, count: 20);

        Assert.Single(lines);
        Assert.InRange(_read, FoldedLog.MaxSearched, 1.1 * FoldedLog.MaxSearched);
    }

    [Fact]
    public async Task An_empty_log_has_no_lines() => Assert.Empty(await TailAsync(last: 0, isCommand: _ => true, count: 20));

    private async Task<List<(long First, long Last)>> TailAsync(long last, Func<int, bool> isCommand, int count)
    {
        var entries = FoldedLog.TailAsync(Read, new LogIndex(1), new LogIndex(last), count);
        return await FoldedLog.LinesAsync(entries).Select(line => (line.First.Value, line.Last.Index.Value)).ToListAsync();

        IAsyncEnumerable<RaftLogEntry> Read(LogIndex from, LogIndex to)
        {
            _read += (int)(to - from) + 1;
            return AsyncEnumerable.Range((int)from.Value, (int)(to - from) + 1)
                .Select(index => new RaftLogEntry(new LogIndex(index), new Term(1), isCommand(index) ? "command" : "time", "", "{}"));
        }
    }
}
