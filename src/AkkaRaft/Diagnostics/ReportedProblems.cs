namespace AkkaRaft.Diagnostics;

/// <summary>The problems that a failed operation has revealed. Each lasts until that operation succeeds.</summary>
internal sealed class ReportedProblems
{
    private readonly SortedDictionary<ProblemKind, ServerProblem> _byKind = [];

    public IEnumerable<ServerProblem> All => _byKind.Values;

    public void Report(ProblemKind kind, string description) => _byKind[kind] = new ServerProblem(kind, FailureText.Shortened(description));

    public void Clear(ProblemKind kind) => _byKind.Remove(kind);
}
