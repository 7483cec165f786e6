using Akka.Actor;

namespace AkkaRaft.Peers.Discovery;

internal sealed class ClusterDiscovery : IMemberDiscovery
{
    private volatile Finding _finding;

    public ClusterDiscovery(RaftSettings settings, IServerNodes nodes, string path)
    {
        var self = settings.Members.First(member => member.Id == settings.ServerId);
        var table = new ServerTable(self, settings.ClusterId, settings.ReconnectAfter, settings.MemberProbeTimeout);
        _finding = new Finding(0, table.Found);
        Finder = Props.Create(() => new ServerFinder(settings, nodes, path, table, this)).WithMailbox("akka-raft.guarded-mailbox");
    }

    public Props? Finder { get; }

    public int Revision => _finding.Revision;

    /// <summary>One actor writes it; any thread reads it.</summary>
    public FoundServers Found
    {
        get => _finding.Servers;
        set => _finding = new Finding(_finding.Revision + 1, value);
    }

    public string? AddressOf(ServerId id, string? logged) => Found.AddressOf(id, logged);

    private sealed record Finding(int Revision, FoundServers Servers);
}
