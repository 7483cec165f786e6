using Akka.Cluster.Sharding;

namespace Accounts;

/// <summary>What the nodes and the front end must agree on.</summary>
internal sealed record Bank(int FirstPort)
{
    public const string Region = "accounts";

    public static HashCodeMessageExtractor Extractor { get; } =
        HashCodeMessageExtractor.Create(maxNumberOfShards: 64, entityIdExtractor: _ => null);

    /// <summary>The addresses of the first three nodes.</summary>
    public string[] Seeds => [.. Enumerable.Range(FirstPort, 3).Select(port => $"akka.tcp://bank@127.0.0.1:{port}")];
}
