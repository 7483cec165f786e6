using System.Runtime.CompilerServices;
using Akka.Event;
using AkkaRaft.Core;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Diagnostics;

namespace AkkaRaft.Tests.Diagnostics;

/// <summary>No log entry is unbounded, and none repeats at full rate.</summary>
public sealed class BoundedLogTests : Akka.TestKit.Xunit2.TestKit
{
    private const int MaxEntryLength = 12_000;

    private readonly BoundedLog _log;

    public BoundedLogTests()
        : base("akka.test.single-expect-default = 60s")
    {
        _log = BoundedLog.For(Sys, typeof(BoundedLogTests));
        Sys.EventStream.Subscribe(TestActor, typeof(Error));
    }

    [Fact]
    public void An_ordinary_entry_keeps_its_exception_and_its_fields()
    {
        var cause = Record.Exception(() => Recurse(3));

        _log.WithContext("Cluster", "shop").Error(cause, "failed at {Index}", 7L);

        var entry = ExpectMsg<Error>();
        Assert.Same(cause, entry.Cause);
        Assert.True(entry.TryGetProperties(out var fields));
        Assert.Equal(7L, fields!["Index"]);
        Assert.Equal("shop", fields["Cluster"]);
    }

    [Fact]
    public void A_field_or_an_exception_cannot_forge_a_line()
    {
        const string forged = "a\n[INFO] \u001b[2J\u009b\u202eé";

        _log.Error(new InvalidOperationException("outer", new FormatException(forged)), "{Key}", forged);

        var entry = ExpectMsg<Error>();
        const string shown = @"a\n[INFO] \u001B[2J\u009B\u202Eé";
        Assert.Equal(shown, $"{entry.Message}");
        Assert.Contains($"FormatException: {shown}", $"{entry.Cause}");
        Assert.DoesNotContain('\u001b', $"{entry} {entry.Cause.Message}");
    }

    [Fact]
    public void A_long_value_keeps_its_start_and_its_end()
    {
        _log.Error("{Why}", $"It failed: {new string('x', 1_000_000)}. Restart it.");

        var text = $"{ExpectMsg<Error>().Message}";
        Assert.InRange(text.Length, 1, MaxEntryLength);
        Assert.StartsWith("It failed: x", text);
        Assert.EndsWith("x. Restart it.", text);
    }

    [Theory]
    [InlineData("deep", "BoundedLogTests.Recurse")]
    [InlineData("wordy", "FormatException: xxx")]
    [InlineData("nested", "FormatException: root")]
    [InlineData("wide", "FormatException: part 1")]
    [InlineData("broken", "its Message threw")]
    public void A_long_exception_is_shortened(string kind, string kept)
    {
        var numbers = Enumerable.Range(1, 10_000);
        var cause = kind switch
        {
            "deep" => Record.Exception(() => Recurse(2000)),
            "wordy" => new FormatException(new string('x', 1_000_000)),
            "nested" => numbers.Aggregate(new FormatException("root"), (inner, level) => new FormatException($"level {level}", inner)),
            "wide" => new AggregateException(numbers.Select(part => new FormatException($"part {part}"))),
            _ => new BrokenException(),
        };

        _log.Error(cause, "failed");

        var text = ExpectMsg<Error>().ToString();
        Assert.InRange(text.Length, 1, MaxEntryLength);
        Assert.Contains(kept, text);
    }

    [Fact]
    public void The_same_error_is_logged_once_even_by_a_new_logger()
    {
        _log.Error("{Server} failed", "n1");
        BoundedLog.For(Sys).Error("{Server} failed", "n1");
        _log.Error("{Server} failed", "n2");

        Assert.Equal("n1 failed", $"{ExpectMsg<Error>().Message}");
        Assert.Equal("n2 failed", $"{ExpectMsg<Error>().Message}");
    }

    [Theory]
    [InlineData(LogLevel.ErrorLevel, 1)]
    [InlineData(LogLevel.WarningLevel, 10)]
    public void After_five_minutes_an_entry_is_logged_again_with_the_count_of_those_left_out(LogLevel level, int logged)
    {
        var entries = new RepeatedEntries();

        var admitted = Enumerable.Range(0, 300).Count(second => entries.Admits(level, "a", null, TimeSpan.FromSeconds(second), out _));

        Assert.Equal(logged, admitted);
        Assert.True(entries.Admits(level, "a", null, TimeSpan.FromMinutes(5), out var note));
        Assert.Contains($"repeated {300 - logged} times", note);
    }

    [Fact]
    public void Commands_that_throw_at_one_place_are_one_error_whatever_their_group_and_index()
    {
        var cause = Record.Exception(() => Recurse(0));
        var elsewhere = Record.Exception(() => int.Parse("x"));

        Fail("accounts-1", index: 1, cause);
        Fail("accounts-2", index: 2, cause);
        Fail("accounts-2", index: 3, elsewhere);

        Assert.Contains("at entry 1 ", $"{ExpectMsg<Error>().Message}");
        Assert.Contains("at entry 3 ", $"{ExpectMsg<Error>().Message}");

        void Fail(string group, long index, Exception failure)
        {
            var settings = Wire.StoredValues.Settings with { Name = group };
            var logger = new RaftServerLogger(_log, settings, LogLevel.InfoLevel);
            logger.CommandFailed(new Term(index), new EntryFailure(new LogIndex(index), failure, "error", $"command {index}"));
        }
    }

    [Fact]
    public void A_full_table_forgets_its_entries()
    {
        var entries = new RepeatedEntries();
        for (var number = 0; number < 2 * RepeatedEntries.MaxEntries; number++)
        {
            entries.Admits(LogLevel.ErrorLevel, $"{number}", null, TimeSpan.Zero, out _);
        }

        Assert.True(entries.Admits(LogLevel.ErrorLevel, "0", null, TimeSpan.Zero, out _));
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static int Recurse(int depth) => depth == 0 ? throw new FormatException("too deep") : Recurse(depth - 1) + 1;

    private sealed class BrokenException : Exception
    {
        public override string Message => throw new NotSupportedException();
    }
}
