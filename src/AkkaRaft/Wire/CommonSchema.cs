using System.Runtime.Serialization;
using Google.Protobuf;

namespace AkkaRaft.Wire;

internal static class CommonSchema
{
    private const int ChecksumBytes = 32;

    public static Proto.Payload Write(Client.Payload payload) => new()
    {
        SerializerId = payload.SerializerId,
        Manifest = payload.Manifest,
        Data = UnsafeByteOperations.UnsafeWrap(payload.Data),
    };

    public static Client.Payload Read(Proto.Payload payload) => new(payload.SerializerId, payload.Manifest, payload.Data.Memory);

    /// <summary>Ignores a malformed traceparent, because no request depends on it.</summary>
    public static string? ReadTrace(string traceParent) => traceParent.Length == RaftTracing.TraceParentLength ? traceParent : null;

    public static Proto.Configuration Write(ClusterConfiguration configuration)
    {
        var result = new Proto.Configuration { History = configuration.History };
        result.Voters.Add(configuration.Voters.Select(server => server.Value));
        result.OutgoingVoters.Add(configuration.OutgoingVoters.Select(server => server.Value));
        result.Learners.Add(configuration.Learners.Select(server => server.Value));
        result.Promotable.Add(configuration.Promotable.Select(server => server.Value));
        foreach (var (server, address) in configuration.Addresses)
        {
            result.Addresses.Add(server.Value, address);
        }

        foreach (var (server, incarnation) in configuration.Incarnations)
        {
            result.Incarnations.Add(server.Value, incarnation);
        }

        return result;
    }

    public static ClusterConfiguration Read(Proto.Configuration configuration)
    {
        try
        {
            return new ClusterConfiguration(
                configuration.Voters.Select(server => new ServerId(server)),
                configuration.OutgoingVoters.Select(server => new ServerId(server)),
                configuration.Learners.Select(server => new ServerId(server)),
                configuration.Addresses.Select(pair => KeyValuePair.Create(new ServerId(pair.Key), pair.Value)),
                configuration.Promotable.Select(server => new ServerId(server)),
                configuration.Incarnations.Select(pair => KeyValuePair.Create(new ServerId(pair.Key), Checked.Number(pair.Value))))
            {
                History = Checked.Number(configuration.History),
            };
        }
        catch (ArgumentException cause)
        {
            throw new SerializationException($"A configuration is invalid: {cause.Message}", cause);
        }
    }

    public static Proto.Snapshot Write(SnapshotMetadata snapshot) => new()
    {
        LastIncludedIndex = snapshot.LastIncludedIndex.Value,
        LastIncludedTerm = snapshot.LastIncludedTerm.Value,
        Configuration = Write(snapshot.Configuration),
        SizeBytes = snapshot.SizeBytes,
        Checksum = ByteString.CopyFrom(Convert.FromHexString(snapshot.Checksum)),
    };

    public static SnapshotMetadata Read(Proto.Snapshot? snapshot)
    {
        var present = Checked.Present(snapshot);
        if (present.Checksum.Length != ChecksumBytes)
        {
            throw new SerializationException($"A snapshot's checksum has {present.Checksum.Length} bytes instead of {ChecksumBytes}.");
        }

        return new SnapshotMetadata(
            Checked.Index(present.LastIncludedIndex),
            Checked.Term(present.LastIncludedTerm),
            Read(Checked.Present(present.Configuration)),
            Checked.Number(present.SizeBytes),
            Convert.ToHexStringLower(present.Checksum.Span));
    }
}

/// <summary>Rejects values that no server would send, so that the protocol need not handle them.</summary>
internal static class Checked
{
    /// <summary>Leaves room for additions without overflow.</summary>
    private const long Highest = long.MaxValue / 2;

    public static Term Term(long value) => new(Number(value));

    public static LogIndex Index(long value) => new(Number(value));

    public static SessionId Session(long value) => new(Number(value));

    public static TimeSpan Time(long value) => TimeSpan.FromTicks(Number(value));

    public static long Number(long value) => value is >= 0 and <= Highest
        ? value
        : throw new SerializationException($"A message has the number {value}, which is outside the range 0 to {Highest}.");

    public static T Present<T>(T? part)
        where T : class => part ?? throw new SerializationException($"A message has no {typeof(T).Name}.");
}
