namespace AkkaRaft.Node.Observer;

/// <summary>
/// An order from the dashboard to a node: the full desired state, plus an optional one-time action. <c>Speed</c> scales protocol time, the
/// clock that drives Raft's timers: 1 is real time, 0 is paused. <c>Awaited</c> has the entries of proposals whose outcome is unknown.
/// </summary>
internal sealed record NodeOrder(
    bool Watched, List<string> CutOff, double Speed, List<ProposalEntry> Awaited, bool Steps = false, ProposedValue? Propose = null)
{
    /// <summary>How far a step advances protocol time: about the transit time of one message.</summary>
    public const double StepMilliseconds = 40;

    public const double StepSpeed = 0.1;

    public static readonly NodeOrder Normal = new(Watched: false, CutOff: [], Speed: 1, Awaited: []);
}

/// <summary>A write that was entered on the dashboard, with the number that the dashboard has given it.</summary>
internal sealed record ProposedValue(long Id, string Key, string Value);

/// <summary>The entry of a proposal. Within a history, an index and a term identify an entry (Raft paper, section 5.3).</summary>
internal sealed record ProposalEntry(long Id, long History, long Index, long Term);
