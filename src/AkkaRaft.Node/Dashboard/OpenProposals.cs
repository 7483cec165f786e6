using System.Globalization;
using AkkaRaft.Node.Observer;

namespace AkkaRaft.Node.Dashboard;

/// <summary>Follows each proposal until its outcome is certain, and keeps its line in the chronicle up to date. Not thread-safe.</summary>
internal sealed class OpenProposals(Chronicle chronicle)
{
    public const int MaxOpen = 100;

    private const int ShownKey = 40;
    private const int ShownValue = 80;

    private readonly OrderedDictionary<long, Proposal> _open = [];

    /// <summary>The entries that nodes must look for in their logs, because no answer will tell what has become of them.</summary>
    public List<ProposalEntry> Awaited =>
        [.. _open.Values.Where(proposal => proposal.Outcome == Outcome.Unknown).Select(proposal => proposal.Entry).OfType<ProposalEntry>()];

    /// <summary>Makes room for a proposal by giving up on the oldest unknown one. Returns false if all still wait for answers.</summary>
    public bool TryMakeRoom() => _open.Count < MaxOpen
        || (_open.Values.FirstOrDefault(proposal => proposal.Outcome == Outcome.Unknown) is { } oldest && _open.Remove(oldest.Id));

    public void Add(ProposedValue proposed, string node) => Update(ProposalOf(proposed, node));

    public void Reject(ProposedValue proposed, string node, string why) =>
        Update(ProposalOf(proposed, node) with { Outcome = Outcome.Rejected, Detail = why });

    /// <summary>Records news from any node. <paramref name="history"/> is that node's.</summary>
    public void OnReport(ProposalReport report, long history)
    {
        if (_open.TryGetValue(report.Id, out var proposal))
        {
            Update(report.Entry is { } entry
                ? proposal with { Entry = entry with { History = history } }
                : proposal with { Outcome = report.Outcome, Detail = report.Detail, Index = report.Index });
        }
    }

    /// <summary>Stops waiting for the answers of a node that does not run. An answer that comes after all still counts.</summary>
    public void OnAway(NodeFacts node)
    {
        foreach (var proposal in _open.Values.Where(each => each.Node == node.Name && each.Outcome == Outcome.Waiting).ToList())
        {
            Update(proposal with { Outcome = Outcome.Unknown, Detail = $"{node.Name} could not answer." });
        }
    }

    private static Proposal ProposalOf(ProposedValue proposed, string node)
    {
        var value = proposed.Value.Length == 0 ? "(empty)" : Shown(proposed.Value, ShownValue);
        return new Proposal(proposed.Id, node, $"{Shown(proposed.Key, ShownKey)} = {value}");
    }

    private static string Shown(string text, int length) => EntryViews.Shortened(text, length)
        + (text.Length > length ? string.Create(CultureInfo.InvariantCulture, $" ({text.EnumerateRunes().Count():N0} characters)") : "");

    /// <summary>The outcome comes first, so that a long value cannot push it out of view.</summary>
    private static string TextOf(Proposal proposal) => (proposal.Outcome, proposal.Entry) switch
    {
        (Outcome.Waiting, null) => $"Waiting: {proposal.Write} was sent to {proposal.Node}.",
        (Outcome.Waiting, { } entry) => $"Waiting: {proposal.Write} is entry {entry.Index} of term {entry.Term}, and needs a majority.",
        (Outcome.Unknown, null) => $"Unknown: {proposal.Write} may or may not be committed. {proposal.Detail}",
        (Outcome.Unknown, { } entry) => $"Unknown: {proposal.Write} is entry {entry.Index} of term {entry.Term}, which may be committed"
            + $" or replaced. {proposal.Detail}",
        (Outcome.Committed, _) => $"Committed at index {proposal.Index}: {proposal.Write}",
        (Outcome.Lost, _) =>
            $"Not committed: {proposal.Write}. A later leader has committed a log without its entry {proposal.Index}.",
        _ => $"Rejected: {proposal.Write}. {proposal.Detail}",
    };

    private void Update(Proposal proposal)
    {
        if (proposal.Outcome is Outcome.Waiting or Outcome.Unknown)
        {
            _open[proposal.Id] = proposal;
        }
        else
        {
            _open.Remove(proposal.Id);
        }

        chronicle.Replace(proposal.Id, proposal.Outcome, TextOf(proposal));
    }

    private sealed record Proposal(long Id, string Node, string Write)
    {
        public Outcome Outcome { get; init; }

        public string Detail { get; init; } = "";

        public long Index { get; init; }

        public ProposalEntry? Entry { get; init; }
    }
}
