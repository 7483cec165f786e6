using Xunit.Abstractions;

[assembly: TestCollectionOrderer("AkkaRaft.EndToEnd.Harness.SlowestFirst", "AkkaRaft.EndToEnd")]

namespace AkkaRaft.EndToEnd.Harness;

/// <summary>Starts the slowest test classes first. One that started last would run alone for a minute after the rest finished.</summary>
public sealed class SlowestFirst : ITestCollectionOrderer
{
    private static readonly string[] Slowest =
    [
        "PatroniTests", "PackagesTests", "KilledLeadersTests",
        "CrashPointTests", nameof(KillNineTests), nameof(SnapshotTests), nameof(TlsTests), "PowerLossTests", nameof(DisasterTests),
        nameof(SessionTests), nameof(MembershipTests), nameof(PeerReturnTests), nameof(PostgresTests),
    ];

    /// <inheritdoc />
    public IEnumerable<ITestCollection> OrderTestCollections(IEnumerable<ITestCollection> testCollections) =>
        testCollections.OrderBy(collection => RankOf(collection.DisplayName));

    // The name of a single-class collection ends with the class name.
    private static int RankOf(string name) =>
        Array.FindIndex(Slowest, slow => name.EndsWith($".{slow}", StringComparison.Ordinal)) is var rank and >= 0 ? rank : Slowest.Length;
}
