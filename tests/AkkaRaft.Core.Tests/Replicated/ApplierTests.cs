using System.Text;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Replicated;
using static AkkaRaft.Core.Tests.Harness.Story;

namespace AkkaRaft.Core.Tests.Replicated;

/// <summary>The state machine keeps a list of its commands. The command <c>bad</c> adds itself, and then throws.</summary>
public sealed class ApplierTests : IStateMachineCode<string>, IApplierShell<string>
{
    private static readonly SkipEntry Decision = new(I(2)) { Error = "it threw" };

    private readonly List<string> _list = [];
    private readonly List<string> _told = [];
    private readonly List<RaftInput> _reports = [];
    private readonly List<LogEntry> _log = [];
    private readonly ReplicatedState<string> _state;
    private readonly ReplicatedCapture<string> _initial;
    private readonly Applier<string> _applier;
    private AppliedMark _stored;
    private bool _isSlow;
    private bool _isFixed;

    public ApplierTests()
    {
        _state = new ReplicatedState<string>(this, eventRetentionBytes: 0);
        _applier = new Applier<string>(_state, this, mark: default);
        _initial = _state.Capture();
    }

    bool IStateMachineCode<string>.ApplyIsAtomic => false;

    bool IStateMachineCode<string>.NeedsTime => false;

    int IStateMachineCode<string>.DigestVersion => 1;

    bool IApplierShell<string>.IsBatchOverdue => _isSlow;

    [Fact]
    public void A_slow_batch_reports_its_progress_before_its_end()
    {
        _isSlow = true;

        Commit(Put("a"), Put("b"), Put("c"));

        Assert.Equal(["1: a", "2: b", "3: c"], _told);
        Assert.Equal([I(1), I(2), I(3)], _reports.Cast<Applied>().Select(applied => applied.UpTo));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Requests_and_reads_wait_for_both_the_rebuild_and_the_decision(bool decisionComesFirst)
    {
        Commit(Put("a"), Put("bad"), Put("b"));
        Read();
        Action[] steps = [() => _applier.Skip(new ApplySkip(I(2), "it threw")), () => Rebuild(_log[0])];

        steps[decisionComesFirst ? 0 : 1]();
        Assert.Equal(["1: a"], _told);
        Assert.Equal(!decisionComesFirst, _applier.IsReadable);

        steps[decisionComesFirst ? 1 : 0]();
        Assert.Equal(["1: a", "2: it threw", "3: b", "read a b"], _told);
    }

    [Fact]
    public void An_entry_that_only_this_server_has_applied_is_undone()
    {
        Commit(Put("a"), Put("b"), Put("c"));

        _applier.Skip(new ApplySkip(I(2), "it threw"));
        Read();
        Rebuild(_log[0], _log[1] with { Payload = new SkippedPayload(Put("b"), "it threw") }, _log[2]);

        Assert.Equal(new RebuildRequested(default, 1, UpTo: I(3), Undone: I(2)), _reports.OfType<RebuildRequested>().Single());
        Assert.Equal("read a c", _told[^1]);
    }

    [Fact]
    public void A_halt_fails_all_requests_but_keeps_their_entries_for_a_skip()
    {
        Commit(Put("a"), Put("bad"));
        Rebuild(_log[0]);
        Read();

        _applier.Halt(I(2), "halted");
        Commit(Put("b"));
        _applier.Skip(new ApplySkip(I(2), Error: null));
        Read();

        Assert.Equal(["1: a", "2: unknown, halted", "refused, halted", "3: unknown, halted", "read a b"], _told);
    }

    [Fact]
    public void A_halt_lasts_until_a_retry_succeeds_on_a_rebuilt_state()
    {
        Commit(Put("a"), Put("bad"));
        Rebuild(_log[0]);
        _applier.Halt(I(2), "halted");
        _applier.Retry(new RetryEntry(I(2)));
        Read();

        _isFixed = true;
        _applier.Retry(new RetryEntry(I(2)));
        Rebuild(_log[0]);
        Read();

        Assert.Equal(["1: a", "2: unknown, halted", "refused, halted", "read a bad"], _told);
    }

    [Fact]
    public void A_snapshot_from_the_leader_ends_the_wait_and_serves_the_reads()
    {
        Commit(Put("a"), Put("bad"));
        Read();
        var rebuild = new RebuildState(1, Snapshot(0, 0, Members(3)), []);

        _list.Clear();
        _applier.Restore(_initial with { LastIncludedIndex = I(9) });

        Assert.Equal(["1: a", "2: unknown, ", "read "], _told);
        Assert.False(_applier.Awaits(rebuild));
    }

    [Fact]
    public void A_repeated_decision_changes_nothing_even_after_a_snapshot()
    {
        Commit(Put("a"), new SkippedPayload(Put("bad"), "it threw"), Decision, Decision);
        _applier.Restore(_state.Capture());

        Commit(Decision, Put("b"));

        Assert.Equal(["a", "b"], _list);
    }

    [Fact]
    public void A_first_decision_about_an_entry_whose_effect_is_in_the_snapshot_stops_the_server()
    {
        Commit(Put("a"), Put("b"));
        _applier.Restore(_state.Capture());

        Assert.Contains("If not, keep all data directories", Assert.Throws<InvariantViolationException>(() => Commit(Decision)).Message);
    }

    [Fact]
    public void A_failure_names_the_code_of_its_leader_although_a_snapshot_has_replaced_that_no_op()
    {
        Commit(new NoOp { LeaderBuildId = 7 }, Put("a"));
        var snapshot = _state.Capture();
        _applier.Restore(_initial);
        _applier.Restore(snapshot);

        Commit(Put("bad"));

        Assert.Equal(7, _reports.OfType<ApplyThrew>().Single().Failure.Leader.LeaderBuildId);
    }

    [Fact]
    public void A_new_history_neither_waits_for_a_decision_that_its_backup_may_lack_nor_refuses_it()
    {
        _state.Configuration = Members(3) with { History = 1 };
        Commit(Put("a"), new SkippedPayload(Put("bad"), "it threw"));
        Assert.Equal([I(2)], _state.Capture().Skipped);

        Commit(new ConfigurationChange(Members(3) with { History = 2 }));

        Assert.Empty(_state.Capture().Skipped);
        Commit(Decision);
        Assert.Equal(I(4), _state.LastApplied);
    }

    [Fact]
    public void The_other_entries_of_a_leader_change_nothing_the_second_time()
    {
        _state.Configuration = Members(3) with { History = 1 };
        var restored = new ConfigurationChange(Members(3) with { History = 2 });
        var register = new HandlerChange("mail", HandlerAction.Register);
        var advance = new HandlerChange("mail", HandlerAction.Advance, Position: 1);

        Commit(register, Put("timer"), FireTimer.Instance, FireTimer.Instance, register, advance, advance);
        Commit(new ActivateVersion(2), new ActivateVersion(2), restored, restored);

        Assert.Equal(["timer", "fired", "rules 2", "history 2"], _list);
        Assert.Equal((1, 1), (_state.Summary.Handlers[0].Position, _state.Summary.Handlers[0].Backlog));
    }

    [Fact]
    public void A_stored_record_of_lost_commands_replays_without_an_effect()
    {
        Commit(Put("a"), new CommandsLost(I(1), I(1)), Put("b"));

        Assert.Equal(["a", "b"], _list);
        Assert.Equal(I(3), _state.LastApplied);
    }

    [Fact]
    public void A_digest_holds_later_commands_and_reads_until_the_own_one_is_computed()
    {
        Commit(Put("a"), CompareStates.Instance, new DigestEntry(I(2), 1, "x"), Put("b"));
        Read();
        Assert.Equal(["a"], _list);

        _applier.OnDigest(I(2), "x");

        Assert.Equal("read a b", _told[^1]);
        Assert.Empty(_reports.OfType<ApplyThrew>());
    }

    [Fact]
    public void Another_digest_fails_its_entry_and_nothing_reads_that_state()
    {
        Commit(Put("a"), CompareStates.Instance, new DigestEntry(I(2), 1, "x"), Put("b"));
        _applier.OnDigest(I(2), "y");
        Read();

        var failure = Assert.Single(_reports.OfType<ApplyThrew>()).Failure;
        Assert.Equal((I(3), new Divergence(I(0), I(2), I(2))), (failure.Index, failure.Divergence));
        Assert.Equal(["a"], _list);
        Assert.DoesNotContain(_told, told => told.StartsWith("read", StringComparison.Ordinal));
        Assert.False(_applier.IsReadable);
    }

    [Theory]
    [InlineData(2, "x", "y")]
    [InlineData(1, "", "y")]
    [InlineData(1, "x", null)]
    public void A_digest_of_another_version_or_one_that_is_missing_halts_nobody(int version, string logged, string? own)
    {
        Commit(Put("a"), CompareStates.Instance, new DigestEntry(I(2), version, logged), Put("b"));
        _applier.OnDigest(I(2), own);

        Assert.Equal(["a", "b"], _list);
        Assert.Empty(_reports.OfType<ApplyThrew>());
    }

    [Fact]
    public void A_replay_computes_only_the_last_digest()
    {
        Commit(CompareStates.Instance, new DigestEntry(I(1), 1, "x"), Put("a"), CompareStates.Instance, new DigestEntry(I(4), 1, "y"));

        Assert.Equal(["digest at 4"], _told.Where(told => told.StartsWith("digest", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_skipped_digest_keeps_the_state_whether_or_not_this_server_has_passed_it(bool hasPassed)
    {
        Commit(Put("a"), CompareStates.Instance, new DigestEntry(I(2), 1, "x"), Put("b"));
        _applier.OnDigest(I(2), hasPassed ? "x" : "y");

        _applier.Skip(new ApplySkip(I(3), Error: null) { IsOfDigest = true });

        Assert.Equal(["a", "b"], _list);
        Assert.Empty(_reports.OfType<RebuildRequested>());
    }

    object IStateMachineCode<string>.Decode(Command command, object? request) => Encoding.UTF8.GetString(command.Data.Span);

    object? IStateMachineCode<string>.Apply(LogIndex index, object command)
    {
        _list.Add((string)command);
        _state.Context.Publish(Put("event"));
        if (command is "timer")
        {
            _state.Context.StartTimer("timer", Put("fired"), TimeSpan.Zero, TimeSpan.Zero);
        }

        return command is "bad" && !_isFixed ? throw new InvalidOperationException() : command;
    }

    void IStateMachineCode<string>.AdvanceTime(LogIndex index, TimeSpan now) => _list.Add($"time {now}");

    void IStateMachineCode<string>.BeginHistory(LogIndex index, long history) => _list.Add($"history {history}");

    void IStateMachineCode<string>.RequireVersion(int version) => Assert.InRange(version, 1, 2);

    void IStateMachineCode<string>.RequireDefaults(string defaults) => _list.Add($"defaults {defaults}");

    void IStateMachineCode<string>.UseVersion(int version) => Assert.InRange(version, 1, 2);

    void IStateMachineCode<string>.Migrate(int version) => _list.Add($"rules {version}");

    string IStateMachineCode<string>.AnswerOf(LogIndex index, object command, object? result) => $"{result}";

    string IStateMachineCode<string>.FailureOf(string error) => error;

    EntryFailure IStateMachineCode<string>.Describe(LogEntry entry, object? command, Exception cause) => Failure(entry.Index.Value);

    void IApplierShell<string>.BeforeEntry(EntryBatch batch, LogEntry entry, object? request) =>
        Assert.Equal(_state.LastApplied.Next, entry.Index);

    void IApplierShell<string>.AfterEntry(LogEntry entry, object? request, Outcome<string> outcome)
    {
        if (request is not null)
        {
            _told.Add($"{request}: {outcome.Answer}");
        }
    }

    void IApplierShell<string>.Store(AppliedMark mark) => _stored = mark;

    /// <summary>This is where replies are sent.</summary>
    void IApplierShell<string>.AfterBatch(EntryBatch batch) => Assert.True(_stored.Applied >= _state.LastApplied);

    void IApplierShell<string>.Compare(LogIndex index) => _told.Add($"digest at {index}");

    void IApplierShell<string>.Abandon(LogEntry entry, object request, string? haltedBecause) =>
        _told.Add($"{request}: unknown, {haltedBecause}");

    void IApplierShell<string>.OnReplaced() => Assert.DoesNotContain("bad", _list);

    void IApplierShell<string>.Report(RaftInput input) => _reports.Add(input);

    /// <summary>Each entry has a request, which is its index.</summary>
    private void Commit(params EntryPayload[] payloads)
    {
        var entries = payloads.Select((payload, at) => new LogEntry(I(_log.Count + at + 1), T(1), payload)).ToList();
        _log.AddRange(entries);
        var last = _log.FindLast(entry => entry.Payload is DigestEntry);
        _applier.Apply(new EntryBatch(entries, [.. entries.Select(entry => entry.Index)], T(1), TimeSpan.Zero)
        {
            LastDigest = last is { Payload: DigestEntry digest } ? new DigestPosition(digest.Compared, last.Index) : default,
        });
    }

    private void Rebuild(params LogEntry[] entries)
    {
        var rebuild = new RebuildState(_reports.OfType<RebuildRequested>().Last().Number, Snapshot(0, 0, Members(3)), entries);
        Assert.True(_applier.Awaits(rebuild));
        _list.Clear();
        _applier.Rebuild(rebuild, _initial);
    }

    private void Read() =>
        _applier.Read(new StateReader(() => _told.Add($"read {string.Join(" ", _list)}"), why => _told.Add($"refused, {why}")));
}
