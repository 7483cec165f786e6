using System.Net;
using Akka.Actor;
using Akka.Event;
using AkkaRaft.Diagnostics;

namespace AkkaRaft.Transport;

/// <summary>
/// Finds and closes the connections of Akka.Remote, which has no API for that. For each node, Akka.Remote has an endpoint that it sends
/// through, and may have one that only receives. An endpoint has a reader once its handshake is complete.
/// <para>Akka.Remote takes a reader that stops for a lost connection, and reconnects. A quarantine without a uid would close connections
/// too, but it also stops an endpoint during its handshake. That leaks a connection, which the other node then writes to in vain.</para>
/// </summary>
internal sealed class Endpoints(ExtendedActorSystem system)
{
    /// <summary>When to warn. One miss proves nothing, because Akka.Remote's events about a connection race with its actors.</summary>
    public const int MaxMisses = 3;

    // The names of Akka.Remote's actors. Verify warns if Akka changes them.
    private const string Manager = "endpointManager";
    private const string Sending = "reliableEndpointWriter-";
    private const string Receiving = "endpointWriter-";

    private int _misses;

    /// <summary>Whether <see cref="Verify"/> has neither found a reader nor warned.</summary>
    public bool NeedsVerifying { get; private set; } = true;

    /// <summary>The nodes that this system has sent to, or could send to without connecting.</summary>
    public IEnumerable<Address> Nodes => NodesWith(Sending);

    /// <summary>The nodes that have a connection which only receives.</summary>
    public IEnumerable<Address> ReceivedNodes => NodesWith(Receiving);

    /// <summary>The reader of the connection that this system sends through. It identifies that connection. Null if none is open.</summary>
    public IActorRef? ReaderFor(Address node) => Of(node, Sending).SelectMany(ChildrenOf).SelectMany(ChildrenOf).FirstOrDefault();

    /// <summary>The endpoints to send through whose nodes have no connection in either direction, and none that is being opened.</summary>
    public IEnumerable<(Address Node, IActorRef Endpoint)> Idle()
    {
        var received = ReceivedNodes.ToHashSet();
        return
            from endpoint in Named(Sending)
            where !ChildrenOf(endpoint).Any()
            let node = NodeOf(endpoint, Sending)
            where node is not null && !received.Contains(node)
            select (node, endpoint);
    }

    /// <summary>Warns once if the nodes that have answered a handshake keep having no reader. Only one actor calls this.</summary>
    /// <remarks>That means that Akka has renamed or moved its actors. A single reader proves that it has not.</remarks>
    public void Verify(ICollection<Address> connected)
    {
        if (!NeedsVerifying || connected.Count == 0)
        {
            return;
        }

        if (connected.Any(node => ReaderFor(node) is not null))
        {
            NeedsVerifying = false;
            return;
        }

        // A node that has connected to this system may have no endpoint to send through yet.
        if (connected.All(node => ReceiversOf(node).Any()))
        {
            return;
        }

        _misses++;
        if (_misses == MaxMisses)
        {
            NeedsVerifying = false;
            BoundedLog.For(system, typeof(Endpoints)).Warning(
                "With Akka.NET {Version}, AkkaRaft cannot find the actors of an open connection, so it cannot repair links. A link that"
                + " works in one direction only stays broken until one of its nodes restarts. Upgrade AkkaRaft, or downgrade Akka.NET.",
                typeof(ActorSystem).Assembly.GetName().Version);
        }
    }

    /// <summary>Stops the reader from <see cref="ReaderFor"/>, and that of the connection which only receives from the node.</summary>
    public void Close(Address node, IActorRef reader)
    {
        foreach (var each in ReceiversOf(node).Append(reader))
        {
            system.Stop(each);
        }
    }

    private static IEnumerable<IActorRef> ChildrenOf(IActorRef actor) => actor is ActorRefWithCell parent ? parent.Children : [];

    /// <summary>An endpoint's name consists of the prefix, the encoded address, a dash and a number.</summary>
    /// <remarks>Returns null if the address is malformed. A caller can claim any.</remarks>
    private static Address? NodeOf(IActorRef endpoint, string prefix)
    {
        var name = endpoint.Path.Name;
        return Address.TryParse(WebUtility.UrlDecode(name[prefix.Length..name.LastIndexOf('-')]), out var node) ? node : null;
    }

    private IEnumerable<Address> NodesWith(string prefix) => Named(prefix).Select(endpoint => NodeOf(endpoint, prefix)).OfType<Address>();

    private IEnumerable<IActorRef> ReceiversOf(Address node) => Of(node, Receiving).SelectMany(ChildrenOf);

    private IEnumerable<IActorRef> Of(Address node, string prefix) => Named($"{prefix}{WebUtility.UrlEncode($"{node}")}-");

    private IEnumerable<IActorRef> Named(string prefix) =>
        ChildrenOf(system.SystemGuardian.GetChild([Manager])).Where(actor => actor.Path.Name.StartsWith(prefix, StringComparison.Ordinal));
}
