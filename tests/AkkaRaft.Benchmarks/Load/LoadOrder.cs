using System.Text.Json;
using System.Text.Json.Serialization;

namespace AkkaRaft.Benchmarks.Load;

/// <summary>What clients do.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<Workload>))]
internal enum Workload
{
    /// <summary>Each key is set once, in order.</summary>
    Fill,

    /// <summary>Random keys are set.</summary>
    Sets,

    /// <summary>Linearizable reads of random keys.</summary>
    Gets,

    /// <summary>Nine reads for each set.</summary>
    Mixed,
}

/// <summary>A run of load. It ends after a time, or after a number of operations if one is given.</summary>
/// <param name="Workload">What clients do.</param>
/// <param name="Clients">How many operations are in progress at once.</param>
/// <param name="WarmUpSeconds">How long the load runs before it is measured.</param>
/// <param name="Seconds">How long it is measured.</param>
/// <param name="Operations">How many operations are measured; 0 for a run by time.</param>
internal sealed record LoadOrder(Workload Workload, int Clients, double WarmUpSeconds, double Seconds, long Operations = 0);

/// <summary>A message from the load process, one object per line.</summary>
/// <param name="Event">The <see cref="LoadEvent"/> that it reports.</param>
/// <param name="Result">The result, with <see cref="LoadEvent.Result"/>.</param>
internal sealed record LoadMessage(LoadEvent Event, LoadResult? Result = null);

/// <summary>What happens to an order.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<LoadEvent>))]
internal enum LoadEvent
{
    /// <summary>The client is open, and the process accepts orders.</summary>
    Ready,

    /// <summary>The warm-up is over.</summary>
    Begin,

    /// <summary>The measured time is over.</summary>
    End,

    /// <summary>All operations have ended.</summary>
    Result,
}

/// <summary>The figures of a run of load, as its client sees it.</summary>
internal sealed record LoadResult
{
    /// <summary>The measured time.</summary>
    public required double Seconds { get; init; }

    /// <summary>How many operations succeeded in that time.</summary>
    public required long Operations { get; init; }

    /// <summary>How many failed or returned a wrong value, including during the warm-up.</summary>
    public required long Errors { get; init; }

    /// <summary>The messages of the first few errors.</summary>
    public required IReadOnlyList<string> FirstErrors { get; init; }

    /// <summary>How long the operations took.</summary>
    public required Latencies Latency { get; init; }

    /// <summary>How long the sets took, if there were any.</summary>
    public Latencies? SetLatency { get; init; }

    /// <summary>How long the reads took, if there were any.</summary>
    public Latencies? GetLatency { get; init; }

    /// <summary>Operations per second.</summary>
    public double Throughput => Operations / Seconds;
}

/// <summary>Serializes orders and results between the processes.</summary>
internal static class LoadWire
{
    private static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web);

    /// <summary>Serializes a message as one line.</summary>
    public static string Write<T>(T message) => JsonSerializer.Serialize(message, Options);

    /// <summary>Reads one line.</summary>
    public static T Read<T>(string line) =>
        JsonSerializer.Deserialize<T>(line, Options) ?? throw new BenchmarkException($"'{line}' is no message of the load process.");
}
