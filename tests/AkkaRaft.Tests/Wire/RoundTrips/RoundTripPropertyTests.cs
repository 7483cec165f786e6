using System.Runtime.Serialization;
using System.Text.Json;
using Akka.Actor;
using AkkaRaft.Tables;
using AkkaRaft.Wire;
using Xunit.Abstractions;

namespace AkkaRaft.Tests.Wire.RoundTrips;

/// <summary>Values of random types come back equal or are refused, whether they are commands, results, rows or states.</summary>
public sealed class RoundTripPropertyTests(ITestOutputHelper output) : IDisposable
{
    private const int Types = 150;
    private const int ValuesEach = 4;

    private readonly ActorSystem _system = ActorSystem.Create("round-trips", Raft.DefaultConfig);

    /// <summary>To search further, set <c>AKKARAFT_TYPE_SEEDS</c> to the number of seeds.</summary>
    public static TheoryData<int> Seeds =>
        [.. Enumerable.Range(1, int.TryParse(Environment.GetEnvironmentVariable("AKKARAFT_TYPE_SEEDS"), out var count) ? count : 2)];

    public void Dispose() => _system.Terminate().Wait(TimeSpan.FromSeconds(30));

    [Theory]
    [MemberData(nameof(Seeds))]
    [Trait("Lane", "ci")]
    public void Each_value_comes_back_equal_or_is_refused(int seed)
    {
        var codec = new PayloadCodec(_system, allowJson: false);
        var generator = new TypeGenerator(seed);
        var values = generator.Commands(Types, ValuesEach);
        Dictionary<string, Func<object, object>> paths = new()
        {
            ["command"] = value => JsonSerializer.Deserialize(codec.Encode(value).Data.Span, value.GetType(), RaftJson.Commands)!,
            ["result"] = value => codec.Decode(codec.EncodeResult(value, request: value), value.GetType()),
            ["row"] = AsRow,
            ["state"] = HeldState.ThroughSnapshot,
        };

        List<string> faults = [];
        foreach (var (path, send) in paths)
        {
            var kept = 0;
            foreach (var value in values)
            {
                try
                {
                    var readBack = send(value);
                    kept++;
                    if ($"{readBack}" != $"{value}")
                    {
                        faults.Add($"{value.GetType().Name} as a {path}: {value} came back as {readBack}");
                    }
                }
                catch (SerializationException refusal) when (path == "command" && IsInnocent(value, refusal))
                {
                    faults.Add($"{value.GetType().Name} would have come back as {value}, but: {refusal.Message}");
                }
                catch (SerializationException)
                {
                    // A refusal is the other right outcome.
                }
            }

            output.WriteLine($"As a {path}, {kept} of {values.Count} values were accepted.");
            Assert.InRange(kept, values.Count / 3, values.Count - (values.Count / 10));
        }

        if (faults.Count > 0)
        {
            var source = Path.Combine(AppContext.BaseDirectory, $"types-{seed}.cs.txt");
            File.WriteAllText(source, generator.Source);
            Assert.Fail($"{faults.Count} faults with the types in {source}:\n{string.Join('\n', faults.Take(20))}");
        }
    }

    private static object AsRow(object value)
    {
        var rows = new ValueCodec("rows", value.GetType());
        return rows.Decode(rows.Encode([1], value));
    }

    /// <summary>Whether the comparison has refused a value that JSON does return as it was.</summary>
    private static bool IsInnocent(object value, SerializationException refusal)
    {
        if (refusal.InnerException is not null)
        {
            return false;
        }

        var json = JsonSerializer.Serialize(value, value.GetType(), RaftJson.Commands);
        return $"{JsonSerializer.Deserialize(json, value.GetType(), RaftJson.Commands)}" == $"{value}";
    }
}
