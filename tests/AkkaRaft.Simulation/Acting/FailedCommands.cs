using AkkaRaft.Core;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Simulation;

/// <summary>What a server tells the others about its state machine.</summary>
internal sealed record StateReport(ServerId From, long History, long Applied, long FailedAt, FailureWitness? Witness, bool WantsReply);

/// <summary>
/// Gets a server past a command that threw, during one run of its process. It mirrors the library's class of the same name, and the
/// exchange of reports.
/// </summary>
internal sealed class FailedCommands(World world, SimulatedServer server, RaftServer core)
{
    private const int KeptTerms = 8;
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(250);

    private readonly LogIndex _logAtStart = core.LastLogIndex;
    private readonly List<Term> _ledTerms = [];
    private readonly HashSet<Attempt> _retried = [];
    private readonly HashSet<ServerId> _slow = [];
    private readonly Dictionary<ServerId, StateReport> _reports = [];
    private FailureWitness? _witness;
    private LogIndex _failedAt;
    private TimeSpan _failedSince;
    private bool _isWitness;
    private bool _wasRefused;

    /// <summary>Whether the server has waited so long for a decision that it reports its state machine as failed.</summary>
    public bool HasHalted =>
        _failedAt != LogIndex.Zero && server.LocalTime - _failedSince >= core.Options.MaxApplyDelay && !core.HasDecisionOn(_failedAt);

    public void OnRoleChanged()
    {
        _retried.Clear();
        if (core.Role == RaftRole.Leader)
        {
            _ledTerms.Add(core.CurrentTerm);
            _ledTerms.RemoveRange(0, Math.Max(0, _ledTerms.Count - KeptTerms));
        }

        Testify();
    }

    public void OnProposal(Attempt attempt)
    {
        if (attempt.RetriedIn == core.CurrentTerm && core.Role == RaftRole.Leader)
        {
            _retried.Add(attempt.First);
        }
    }

    public void OnFailed(LogIndex index)
    {
        _failedAt = index;
        _failedSince = server.LocalTime;
        _wasRefused = false;

        // After a restore, the state machine may fail at an entry that it has applied before.
        _isWitness = index > core.LastApplied;
        Testify();
    }

    public void Reset()
    {
        _failedAt = LogIndex.Zero;
        _isWitness = false;
        _witness = null;
    }

    public void OnReport(StateReport report)
    {
        if (report.History != core.History || !core.Configuration.IsMember(report.From))
        {
            return;
        }

        _reports[report.From] = report;
        if (report.WantsReply)
        {
            Send(report.From, wantsReply: false);
        }

        Review();
    }

    public void OnTick()
    {
        if (_failedAt == LogIndex.Zero)
        {
            return;
        }

        foreach (var member in core.Configuration.Members.Where(member => member != core.Id))
        {
            Send(member, wantsReply: true);
        }

        Review();
    }

    public void Review()
    {
        if (!_isWitness || core.Role != RaftRole.Leader || core.HasDecisionOn(_failedAt))
        {
            return;
        }

        var index = _failedAt.Value;
        var known = _reports.Values.Where(report => core.Configuration.IsMember(report.From)).Append(OwnReport(wantsReply: false)).ToList();
        var witnesses = known.Where(report => report.FailedAt == index).Select(report => report.Witness).OfType<FailureWitness>().ToList();
        var isUnanswered = core.EntryAt(_failedAt)?.Payload is SessionCommand command && _retried.Contains(world.AttemptOf(command)!);
        var verdict = FailedCommandRule.Judge(core, _failedAt, witnesses, isUnanswered);
        if (verdict == FailureVerdict.MayHaveSucceeded && !_wasRefused)
        {
            _wasRefused = true;
            world.Statistics.MayHaveSucceeded++;
        }

        var isAllowed = (world.CoreFaults & RaftFault.LeaveOutOnMajority) != 0
            ? verdict != FailureVerdict.NoMajority
            : verdict == FailureVerdict.LeaveOut;
        if (!isAllowed || known.Exists(report => report.Applied >= index) || MustWaitForOthers())
        {
            return;
        }

        var needsRetry = FailedCommandRule.Judge(core, _failedAt, witnesses, isUnanswered: false) != verdict;
        world.Statistics.LeftOutAfterRetry += needsRetry ? 1 : 0;
        server.ProposeOwn(new SkipEntry(_failedAt) { Error = "the command threw" });
    }

    private void Testify()
    {
        if (!_isWitness)
        {
            return;
        }

        _witness = new FailureWitness(core.Id, IsFirstAttempt: _failedAt > _logAtStart, [.. _ledTerms]);
        if (core.Leader is { } leader && leader != core.Id)
        {
            Send(leader, wantsReply: false);
        }
    }

    private bool MustWaitForOthers()
    {
        _slow.RemoveWhere(HasFailedToo);
        var undecided = core.Progress
            .Where(peer => peer.NextIndex > _failedAt && peer.SinceContact < core.Options.ElectionTimeoutMin)
            .Select(peer => peer.Id)
            .Where(member => !HasFailedToo(member) && !_slow.Contains(member))
            .ToList();
        if (undecided.Count > 0 && server.LocalTime - _failedSince < Patience)
        {
            return true;
        }

        _slow.UnionWith(undecided);
        return false;
    }

    private bool HasFailedToo(ServerId member) => _reports.GetValueOrDefault(member)?.FailedAt == _failedAt.Value;

    private StateReport OwnReport(bool wantsReply) =>
        new(core.Id, core.History, server.StateMachine.LastIndex, _failedAt.Value, _witness, wantsReply);

    private void Send(ServerId member, bool wantsReply) => world.Network.Report(OwnReport(wantsReply), server.Index, world.IndexOf(member));
}
