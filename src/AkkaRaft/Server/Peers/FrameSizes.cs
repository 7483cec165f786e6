using AkkaRaft.Core;
using AkkaRaft.Messages;
using AkkaRaft.Settings;

namespace AkkaRaft.Server;

/// <summary>
/// Compares the members' frame sizes. A node closes the connection at a frame above its own limit, so a follower with a smaller limit than
/// its leader's may never get past a large entry. It still answers heartbeats, and nothing else would show why it is behind.
/// </summary>
internal sealed class FrameSizes(RaftSettings settings, ServerContext server)
{
    private readonly Dictionary<ServerId, int> _ofMembers = [];

    public int Own { get; } = settings.MaxAnswerBytes + SettingsChecks.EnvelopeBytes;

    public void Record(PeerMessage received)
    {
        // Any sender can claim any name, so only members are recorded.
        var from = received.Message.From;
        if (_ofMembers.GetValueOrDefault(from) != received.FrameBytes && server.Protocol.Configuration.IsMember(from))
        {
            _ofMembers[from] = received.FrameBytes;
        }
    }

    /// <summary>
    /// Returns a problem if the frame sizes differ, or null. A follower compares itself only with its leader. What it has heard from other
    /// members may be outdated.
    /// </summary>
    public ServerProblem? Problem()
    {
        var sizes = _ofMembers
            .Where(peer => peer.Value > 0 && server.Protocol.Configuration.IsMember(peer.Key))
            .Where(peer => server.Protocol.Leader == server.Id || server.Protocol.Leader == peer.Key)
            .Append(KeyValuePair.Create(server.Id, Own))
            .ToList();

        // Prefer the leader among equals, so that it and the follower report the same text.
        var (small, smallBytes) = sizes.MinBy(size => (size.Value, size.Key != server.Protocol.Leader));
        var (large, largeBytes) = sizes.MaxBy(size => (size.Value, size.Key == server.Protocol.Leader));
        return smallBytes == largeBytes ? null : new ServerProblem(
            ProblemKind.FrameSizesDiffer,
            $"{SettingsChecks.FrameKey} is {smallBytes} bytes on {small}, but {largeBytes} bytes on {large}. {small} cannot receive a"
            + $" message that does not fit. Set it to {largeBytes}b on {small}, and restart that server");
    }
}
