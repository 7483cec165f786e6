namespace AkkaRaft.Simulation;

/// <summary>A version of the user's code. A server gets the latest one when it starts.</summary>
/// <param name="Number">Its fingerprint. Later builds have higher numbers.</param>
/// <param name="LatestVersion">The latest version of the state machine that it supports.</param>
internal sealed record Build(long Number, int LatestVersion)
{
    public static readonly Build First = new(1, 1);

    /// <summary>The latest format that its version of AkkaRaft reads.</summary>
    public int LatestFormat { get; init; } = Core.Membership.ClusterFormat.Base;

    public Build Next => this with { Number = Number + 1 };
}
