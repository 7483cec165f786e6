namespace AkkaRaft.Sharding.Links;

/// <summary>What the builds of the linked nodes can read. The node's thread updates it, and callers read it.</summary>
internal sealed class PeerBuilds
{
    private volatile bool _readMarkedCommands = true;

    /// <summary>
    /// Whether commands may have <see cref="Messages.EntityMessage.CreatesOnlyOnChange"/>. If an earlier build gets one anyway, because it
    /// was down, its replica halts at that entry until the node is upgraded.
    /// </summary>
    public bool ReadMarkedCommands => _readMarkedCommands;

    public void Update(IEnumerable<Peer> peers) => _readMarkedCommands = peers.All(peer => !peer.IsUp || peer.Beat.ReadsMarkedCommands);
}
