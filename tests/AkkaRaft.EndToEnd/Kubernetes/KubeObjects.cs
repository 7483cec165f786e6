using System.Text.Json.Nodes;

namespace AkkaRaft.EndToEnd.Kubernetes;

/// <summary>Reads the metadata of objects and lists.</summary>
internal static class KubeObjects
{
    public static string Name(this JsonNode item) => (string)item["metadata"]!["name"]!;

    public static string Version(this JsonNode item) => (string)item["metadata"]!["resourceVersion"]!;

    public static string? Continue(this JsonNode page) => (string?)page["metadata"]!["continue"];

    public static IEnumerable<JsonNode> Items(this JsonNode list) => list["items"]!.AsArray().OfType<JsonNode>();

    public static Task InParallelAsync(int count, Func<int, Task> action) =>
        Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = 16 }, (i, _) => new ValueTask(action(i)));
}
