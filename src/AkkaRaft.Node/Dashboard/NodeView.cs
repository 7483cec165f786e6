namespace AkkaRaft.Node.Dashboard;

/// <summary>A node's report to the dashboard. <c>Server</c> is null if it did not respond; <c>Log</c> is null if unchanged.</summary>
internal sealed record NodeView(
    ServerView? Server, IReadOnlyList<EntryView>? Log, IReadOnlyCollection<SentView> Sent, IReadOnlyList<string> Outcomes);

/// <summary>Durations are in milliseconds of protocol time.</summary>
internal sealed record ServerView(
    string Role,
    long Term,
    string? Leader,
    string? VotedFor,
    long LastIndex,
    long Commit,
    double UntilElection,
    double ElectionTimeout,
    double Transit,
    IReadOnlyList<string> Voters)
{
    public static ServerView Of(ServerPicture picture, TimeSpan electionTimeout, TimeSpan transit)
    {
        var status = picture.Status;
        return new ServerView(
            status.Role.ToString(),
            status.Term.Value,
            status.Leader?.Value,
            picture.VotedFor?.Value,
            status.LastLogIndex.Value,
            status.CommitIndex.Value,
            picture.UntilElection.TotalMilliseconds,
            electionTimeout.TotalMilliseconds,
            transit.TotalMilliseconds,
            [.. status.Configuration.Voters.Select(voter => voter.Value)]);
    }
}

internal sealed record EntryView(long Index, long Term, string Text);

internal readonly record struct SentView(string To, string Kind, bool Refuses);
