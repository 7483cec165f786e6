using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote.Transport;

namespace AkkaRaft.Sharding.Tests;

/// <summary>A TCP transport whose links a test can cut. Akka's own adapter changes the protocol, which a region refuses.</summary>
internal sealed class CuttableTransport : Akka.Remote.Transport.Transport
{
    private readonly Akka.Remote.Transport.Transport _tcp;
    private readonly Links _links;

    public CuttableTransport(ActorSystem system, Config config)
    {
        var type = Type.GetType("Akka.Remote.Transport.DotNetty.TcpTransport, Akka.Remote", throwOnError: true)!;
        _tcp = (Akka.Remote.Transport.Transport)Activator.CreateInstance(type, system, config)!;
        _links = system.Settings.Setup.Get<Links>().Value;
        System = system;
        Config = config;
        SchemeIdentifier = _tcp.SchemeIdentifier;
        MaximumPayloadBytes = _tcp.MaximumPayloadBytes;
    }

    public static string Hocon => $"akka.remote.dot-netty.tcp.transport-class = \"{typeof(CuttableTransport).AssemblyQualifiedName}\"";

    public override Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen() => _tcp.Listen();

    public override bool IsResponsibleFor(Address remote) => _tcp.IsResponsibleFor(remote);

    public override async Task<AssociationHandle> Associate(Address remoteAddress)
    {
        var connection = await _tcp.Associate(remoteAddress);
        return _links.TryAdd(Config.GetInt("port"), remoteAddress.Port!.Value, connection)
            ? connection
            : throw new InvalidAssociationException("The link is cut.");
    }

    public override Task<bool> Shutdown() => _tcp.Shutdown();

    /// <summary>The connections between the systems that share this setup.</summary>
    internal sealed class Links : Akka.Actor.Setup.Setup
    {
        private readonly Lock _lock = new();
        private readonly List<Connection> _opened = [];
        private HashSet<int> _isolated = [];

        /// <summary>Cuts the links between these ports and all others. With no ports, it heals all links.</summary>
        public void Isolate(IEnumerable<int> ports)
        {
            lock (_lock)
            {
                _isolated = [.. ports];
                _opened.FindAll(IsCut).ForEach(Close);
                _opened.RemoveAll(IsCut);
            }
        }

        public bool TryAdd(int from, int to, AssociationHandle handle)
        {
            var connection = new Connection(from, to, handle);
            lock (_lock)
            {
                if (IsCut(connection))
                {
                    Close(connection);
                    return false;
                }

                _opened.Add(connection);
                return true;
            }
        }

        private static void Close(Connection connection) => connection.Handle.Disassociate("the link is cut", NoLogger.Instance);

        private bool IsCut(Connection connection) => _isolated.Contains(connection.From) != _isolated.Contains(connection.To);

        private sealed record Connection(int From, int To, AssociationHandle Handle);
    }
}
