using System.Net;
using Akka.Actor;

namespace AkkaRaft.Remoting;

/// <summary>
/// Finds and closes the connections of Akka.Remote, which has no API for that. For each node, Akka.Remote has an endpoint that it sends
/// through, and may have one that only receives. An endpoint has a reader once its handshake is complete.
/// <para>Akka.Remote takes a reader that stops for a lost connection, and reconnects. A quarantine without a uid would close connections
/// too, but it also stops an endpoint during its handshake. That leaks a connection, which the other node then writes to in vain.</para>
/// </summary>
internal sealed class Endpoints(ExtendedActorSystem system)
{
    // The names of Akka.Remote's actors. AssociationsTests fails if Akka changes them.
    private const string Manager = "endpointManager";
    private const string Sending = "reliableEndpointWriter-";
    private const string Receiving = "endpointWriter-";

    /// <summary>The nodes that this system has sent to, or could send to without connecting.</summary>
    public IEnumerable<Address> Nodes => Named(Sending).Select(endpoint => NodeOf(endpoint, Sending));

    /// <summary>The reader of the connection that this system sends through. It identifies that connection. Null if none is open.</summary>
    public IActorRef? ReaderFor(Address node) => Of(node, Sending).SelectMany(ChildrenOf).SelectMany(ChildrenOf).FirstOrDefault();

    /// <summary>Stops the reader from <see cref="ReaderFor"/>, and that of the connection which only receives from the node.</summary>
    public void Close(Address node, IActorRef reader)
    {
        foreach (var each in Of(node, Receiving).SelectMany(ChildrenOf).Append(reader))
        {
            system.Stop(each);
        }
    }

    private static IEnumerable<IActorRef> ChildrenOf(IActorRef actor) => actor is ActorRefWithCell parent ? parent.Children : [];

    /// <summary>An endpoint's name consists of the prefix, the encoded address, a dash and a number.</summary>
    private static Address NodeOf(IActorRef endpoint, string prefix)
    {
        var name = endpoint.Path.Name;
        return Address.Parse(WebUtility.UrlDecode(name[prefix.Length..name.LastIndexOf('-')]));
    }

    private IEnumerable<IActorRef> Of(Address node, string prefix) => Named($"{prefix}{WebUtility.UrlEncode($"{node}")}-");

    private IEnumerable<IActorRef> Named(string prefix) =>
        ChildrenOf(system.SystemGuardian.GetChild([Manager])).Where(actor => actor.Path.Name.StartsWith(prefix, StringComparison.Ordinal));
}
