namespace AkkaRaft.Core.Leader;

/// <summary>What the leader has last heard from a follower, and when.</summary>
internal sealed class FollowerContact(TimeSpan now)
{
    public long AnsweredSequence { get; private set; }

    public TimeSpan Last { get; private set; } = now;

    public bool HasAnswered { get; private set; }

    public int Priority { get; set; }

    public HealthLevel HealthLevel { get; set; }

    public bool HasOtherBuild { get; set; }

    /// <summary>The latest <see cref="Membership.ClusterFormat"/> that the follower reads, or 0 until it has answered.</summary>
    public int LatestFormat { get; set; }

    public void Record(long sequence, TimeSpan time)
    {
        AnsweredSequence = Math.Max(AnsweredSequence, sequence);
        Last = time;
        HasAnswered = true;
    }
}
