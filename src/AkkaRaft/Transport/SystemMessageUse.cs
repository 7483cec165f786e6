using System.Runtime.CompilerServices;
using Akka.Actor;
using Google.Protobuf;

namespace AkkaRaft.Transport;

/// <summary>Whether the link to a node has carried system messages.</summary>
internal enum Use
{
    None,

    /// <summary>Akka's own transport does not show its frames, unless the system has guards.</summary>
    Unknown,

    /// <summary>It has, or this system has dialed the node.</summary>
    Likely,
}

/// <summary>Remembers which nodes have exchanged system messages with this one, for <see cref="IdleEndpoints"/>. Thread-safe.</summary>
internal sealed class SystemMessageUse
{
    private static readonly ConditionalWeakTable<ActorSystem, SystemMessageUse> BySystem = [];

    private readonly Lock _gate = new();
    private HashSet<Address> _earlier = [];

    /// <summary>The nodes since the last <see cref="Retain"/>. They may not have an endpoint yet.</summary>
    private HashSet<Address> _recent = [];

    /// <summary>The protocol of the transport whose accepted connections are inspected, or null if there is none.</summary>
    private volatile string? _protocol;

    public static SystemMessageUse Of(ActorSystem system) => BySystem.GetOrCreateValue(system);

    /// <summary>Returns the function that must get each frame of an accepted connection, in either direction.</summary>
    /// <param name="protocol">The transport's protocol.</param>
    public Action<ByteString> Inspect(string protocol)
    {
        _protocol = protocol;
        Address? caller = null;
        return frame =>
        {
            if (caller is null)
            {
                // This node writes nothing before it has read the caller's handshake.
                caller = Frames.GreetingIn(frame) is { } greeting ? Frames.AddressOf(greeting.Origin) : null;
            }
            else if (Frames.IsNumbered(frame))
            {
                Note(caller);
            }
        };
    }

    public void Note(Address node)
    {
        using var scope = _gate.EnterScope();
        _recent.Add(KeyOf(node));
    }

    public Use By(Address node)
    {
        using var scope = _gate.EnterScope();
        if (_recent.Contains(KeyOf(node)) || _earlier.Contains(KeyOf(node)))
        {
            return Use.Likely;
        }

        return _protocol is { } inspected && node.Protocol.EndsWith(inspected, StringComparison.Ordinal) ? Use.None : Use.Unknown;
    }

    /// <summary>Forgets the nodes whose endpoints have stopped.</summary>
    public void Retain(IEnumerable<Address> nodes)
    {
        var keys = nodes.Select(KeyOf).ToHashSet();
        using var scope = _gate.EnterScope();
        _earlier = [.. _earlier.Where(keys.Contains), .. _recent];
        _recent = [];
    }

    /// <summary>Each layer of Akka.Remote has its own name for the protocol.</summary>
    private static Address KeyOf(Address node) => node.WithProtocol("akka");
}
