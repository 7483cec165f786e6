using System.Diagnostics.CodeAnalysis;

namespace AkkaRaft.Core.Engine;

/// <summary>Matches a client request to its reply. Ids are local to one server, and unique until it restarts.</summary>
[Experimental("RAFT100")]
public readonly record struct RequestId(long Value)
{
    /// <inheritdoc />
    public override string ToString() => $"#{Value}";
}
