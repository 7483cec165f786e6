namespace AkkaRaft.Diagnostics;

/// <summary>Logs each kind of problem once when it begins, and once when it ends.</summary>
internal sealed class ProblemLog(Action<ServerProblem> began, Action<ProblemKind> ended)
{
    private HashSet<ProblemKind> _logged = [];

    public void Update(IReadOnlyList<ServerProblem> current)
    {
        foreach (var problem in current.Where(problem => !_logged.Contains(problem.Kind)))
        {
            began(problem);
        }

        var kinds = current.Select(problem => problem.Kind).ToHashSet();
        foreach (var kind in _logged.Except(kinds))
        {
            ended(kind);
        }

        _logged = kinds;
    }
}
