using Akka.Actor;

namespace AkkaRaft.Peers.Discovery;

/// <summary>Resolves member addresses. Only the log decides membership.</summary>
internal interface IMemberDiscovery
{
    Props? Finder { get; }

    /// <summary>Changes whenever an address may have changed.</summary>
    int Revision { get; }

    string? AddressOf(ServerId id, string? logged);
}

internal sealed class StaticDiscovery(IReadOnlyList<RaftMember> members) : IMemberDiscovery
{
    public Props? Finder => null;

    public int Revision => 0;

    public string? AddressOf(ServerId id, string? logged) => logged ?? members.FirstOrDefault(member => member.Id == id)?.Address;
}
