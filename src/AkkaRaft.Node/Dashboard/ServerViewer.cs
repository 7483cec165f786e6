using System.Collections.Concurrent;
using Akka.Actor;
using AkkaRaft.Core;

namespace AkkaRaft.Node.Dashboard;

internal sealed class ServerViewer(ActorSelection server, ServerControl control, EntryText words, RaftOptions protocol)
{
    /// <summary>More than the widest page shows.</summary>
    private const int ShownEntries = 80;

    /// <summary>Keeps a round trip shorter than the heartbeat interval.</summary>
    private const double TransitPerHeartbeat = 0.4;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private readonly ConcurrentQueue<string> _outcomes = new();
    private IReadOnlyList<EntryView> _toldLog = [];
    private volatile bool _mustTellLog;

    public static TimeSpan TransitOf(RaftOptions protocol) => protocol.HeartbeatInterval * TransitPerHeartbeat;

    /// <summary>Includes the log in the next report, for pages that have just connected.</summary>
    public void TellLog() => _mustTellLog = true;

    public void Tell(string outcome) => _outcomes.Enqueue(outcome);

    public async Task<NodeView> PollAsync(CancellationToken cancellation)
    {
        if (_mustTellLog)
        {
            _mustTellLog = false;
            _toldLog = [];
        }

        List<string> outcomes = [];
        while (_outcomes.TryDequeue(out var outcome))
        {
            outcomes.Add(outcome);
        }

        try
        {
            var picture = await server.Ask<ServerPicture>(new DescribeServer(ShownEntries), Patience, cancellation);
            var log = words.Of(picture.LastEntries);
            var isTold = log.SequenceEqual(_toldLog);
            _toldLog = log;
            var view = ServerView.Of(picture, protocol.ElectionTimeoutMax, TransitOf(protocol));
            return new NodeView(view, isTold ? null : log, control.TakeSent(), outcomes);
        }
        catch (AskTimeoutException)
        {
            // The server is recovering, or waiting to restart after a failure.
            return new NodeView(null, null, control.TakeSent(), outcomes);
        }
    }
}
