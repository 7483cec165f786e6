using System.Collections.Concurrent;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Dispatch;
using AkkaRaft.Transport;

namespace AkkaRaft.Server;

/// <summary>Finds the members' addresses through Akka.Cluster and through each other. Only the log decides membership.</summary>
internal sealed class ClusterDiscovery
{
    /// <summary>The discovered servers. <c>ServerFinder</c> replaces the value when an address changes; any thread may read it.</summary>
    public volatile FoundServers Found;

    public ClusterDiscovery(RaftSettings settings, IServerNodes nodes, string path)
    {
        var self = settings.Members.First(member => member.Id == settings.ServerId);
        var table = new ServerTable(self, settings.ClusterId, settings.ReconnectAfter, settings.MemberProbeTimeout);
        Found = table.Found(TimeSpan.Zero);
        Finder = Props.Create(() => new ServerFinder(settings, nodes, path, table, this)).WithMailbox(GuardedMailbox.Id);
    }

    public Props Finder { get; }

    /// <summary>Unexpected addresses from which members seem to have sent messages. <c>ServerFinder</c> takes and checks them.</summary>
    public ConcurrentDictionary<ServerId, Address> Senders { get; } = new();
}
