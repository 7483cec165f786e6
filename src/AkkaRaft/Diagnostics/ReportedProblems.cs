namespace AkkaRaft.Diagnostics;

/// <summary>The problems that a failed operation has revealed. Each lasts until that operation succeeds.</summary>
internal sealed class ReportedProblems
{
    private readonly SortedDictionary<ProblemKind, ServerProblem> _byKind = [];

    public IEnumerable<ServerProblem> All => _byKind.Values.Concat(OfDisk);

    /// <summary>The problems from the latest check of the disk.</summary>
    public IReadOnlyList<ServerProblem> OfDisk { get; set; } = [];

    public void Report(ProblemKind kind, string description) => _byKind[kind] = new ServerProblem(kind, FailureText.Shortened(description));

    public void Clear(ProblemKind kind) => _byKind.Remove(kind);

    /// <summary>Reports a problem, or its end if there is no description.</summary>
    public void Update(ProblemKind kind, string? description)
    {
        if (description is null)
        {
            Clear(kind);
        }
        else
        {
            Report(kind, description);
        }
    }
}
