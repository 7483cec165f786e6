namespace AkkaRaft.EndToEnd.Compatibility;

/// <summary>
/// The fields of released formats that this build ignores, and never writes. They served presumed failures and the comparison of states in
/// memory. Their numbers stay reserved.
/// </summary>
internal static class RetiredFields
{
    private static readonly string[] Prefixes =
    [
        "akkaraft.FailCommand.is_presumed ", "akkaraft.PresumedFailure.", "akkaraft.SnapshotHeader.presumed ", "akkaraft.StateDigest.",
        "akkaraft.StateDivergence.majority ", "akkaraft.StateReport.build_id ", "akkaraft.StateReport.digests ",
        "akkaraft.StateReport.ever_applied ", "akkaraft.StateReport.may_skip ", "akkaraft.StateReport.unrecorded_loss ",
    ];

    /// <summary>The recorded samples that have one of these fields.</summary>
    public static IReadOnlyList<string> Samples { get; } = ["state-report", "failure-report", "halt-report", "decisions"];

    /// <summary>Whether a line of a recorded schema is one of these fields.</summary>
    public static bool Has(string line) => Array.Exists(Prefixes, prefix => line.StartsWith($"field {prefix}", StringComparison.Ordinal));
}
