using System.Runtime.CompilerServices;
using Akka.Actor;
using AkkaRaft.Core.Engine;

namespace AkkaRaft.Diagnostics;

/// <summary>
/// Logs the protocol's decisions at the level Debug, at a limited rate, because the mailbox of Akka's logger has no limit. Nothing is left
/// out silently: commits are joined into one range, and a line announces any other omission.
/// </summary>
/// <remarks>It has no timer. That message would change the order of a spec's actors, so a seed would run differently at Debug.</remarks>
internal sealed class DecisionLog(RaftServerLogger logger, ITimeProvider clock)
{
    /// <summary>How many commits a server logs one by one in a second. That is more than a person causes by hand.</summary>
    public const int CommitsPerSecond = 10;

    /// <summary>How often a server logs the same line in a period. One that is cut off repeats itself at each election timeout.</summary>
    public const int EqualLinesPerPeriod = 3;

    /// <summary>The limit for all servers of an actor system, apart from commits. It is enough for a thousand elections.</summary>
    public const int LinesPerPeriod = 10_000;

    /// <summary>The limit for the commits of all those servers. It is separate, so that load cannot hide an election.</summary>
    public const int CommitsPerPeriod = 2000;

    public static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    /// <summary>Each actor system has its own clock, so that identifies it.</summary>
    private static readonly ConditionalWeakTable<ITimeProvider, SharedBudgets> BySystem = [];

    private readonly SharedBudgets _shared = BySystem.GetValue(clock, _ => new SharedBudgets());
    private readonly LineBudget _commits = new(CommitsPerSecond, TimeSpan.FromSeconds(1));

    /// <summary>The lines of this period. Only logged ones are kept, so the shared budget limits their number.</summary>
    private Dictionary<Explanation, int> _logged = [];
    private TimeSpan _periodEnd;
    private CommitAdvanced? _heldCommit;

    public void Add(Explanation explanation)
    {
        var now = clock.MonotonicClock;
        if (now >= _periodEnd)
        {
            _periodEnd = now + Period;
            _logged = [];
        }

        var count = _logged.GetValueOrDefault(explanation) + 1;
        if (count > EqualLinesPerPeriod || !_shared.Lines.TryTake(now, out var isLast))
        {
            return;
        }

        _logged[explanation] = count;
        WriteHeldCommit();
        var note = count == EqualLinesPerPeriod ? $" (repeats are omitted for up to {Period.TotalSeconds} s)" : "";
        logger.Decided(explanation.Term, explanation.Text + note);
        if (isLast)
        {
            var limit = $"{LinesPerPeriod} lines in {Period.TotalSeconds} s";
            logger.Decided(explanation.Term, $"omits the next decisions of all servers on this node: they have reached {limit}");
        }
    }

    public void Add(CommitAdvanced commit)
    {
        if (_heldCommit is { } held && held.Term == commit.Term && held.Reason == commit.Reason)
        {
            _heldCommit = held with { Last = commit.Last };
        }
        else
        {
            WriteHeldCommit();
            _heldCommit = commit;
        }

        WriteHeldCommitIfDue();
    }

    /// <summary>Writes the commits that have been held back, if the limits allow it. Call this after each step.</summary>
    public void WriteHeldCommitIfDue()
    {
        var now = clock.MonotonicClock;
        if (_heldCommit is not null && _commits.TryTake(now, out _) && _shared.Commits.TryTake(now, out _))
        {
            WriteHeldCommit();
        }
    }

    /// <summary>Call this before a line that must follow the commits so far, and if no further step may come.</summary>
    public void WriteHeldCommit()
    {
        if (_heldCommit is { } commit)
        {
            _heldCommit = null;
            logger.Decided(commit.Term, commit.Text);
        }
    }

    private sealed class SharedBudgets
    {
        public LineBudget Lines { get; } = new(LinesPerPeriod, Period);

        public LineBudget Commits { get; } = new(CommitsPerPeriod, Period);
    }
}
