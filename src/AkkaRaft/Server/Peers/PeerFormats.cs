using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;

namespace AkkaRaft.Server;

/// <summary>Notices members that run a build with an older <see cref="ClusterFormat"/>, even if their messages are dropped.</summary>
internal sealed class PeerFormats(RaftSettings settings, ServerContext server)
{
    private readonly Dictionary<ServerId, OlderBuild> _older = [];

    private ClusterConfiguration Configuration => server.Protocol.Configuration;

    public void Record(PeerMessage received)
    {
        var from = received.Message.From;
        if (received.FormatOfSender >= ClusterFormat.Latest)
        {
            _older.Remove(from);
        }
        else if (received.ClusterId == settings.ClusterId && IsMember(from))
        {
            _older[from] = new OlderBuild(received.FormatOfSender, Configuration.Format);
        }
    }

    public ServerProblem? Problem()
    {
        // A follower may not hear from a member again. But the format rises only after that member has been upgraded.
        var older = _older.Where(peer => IsMember(peer.Key) && peer.Value.HeardIn == Configuration.Format).ToList();
        if (older.Count == 0)
        {
            return null;
        }

        var oldest = older.Min(peer => peer.Value.LatestFormat);
        var names = older.Where(peer => peer.Value.LatestFormat == oldest).Select(peer => peer.Key.Value);
        return new ServerProblem(ProblemKind.MixedFormats, FormatText.OfOlder(names, oldest, ClusterFormat.NeededFor(Configuration)));
    }

    /// <summary>Any sender can claim any name, so only members count. A server without a log knows them from its settings.</summary>
    private bool IsMember(ServerId id) => server.Protocol.History == 0
        ? settings.Members.Any(member => member.Id == id)
        : Configuration.IsMember(id);

    /// <summary>What a member reads, and the cluster's format when it said so.</summary>
    private readonly record struct OlderBuild(int LatestFormat, int HeardIn);
}
