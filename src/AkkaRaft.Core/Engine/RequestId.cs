namespace AkkaRaft.Core.Engine;

/// <summary>Matches a client request to its reply. Ids are local to one server, and unique until it restarts.</summary>
internal readonly record struct RequestId(long Value)
{
    /// <inheritdoc />
    public override string ToString() => $"#{Value}";
}
