using System.Globalization;
using System.Text;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Messages;
using AkkaRaft.Messages;
using AkkaRaft.TestKit.Time;
using AkkaRaft.Transport;
using AkkaRaft.Wire;

namespace AkkaRaft.TestKit;

/// <summary>
/// What has happened in a test's cluster: messages and their faults, requests and results, election timeouts, changes of role, the
/// reasons for votes and rejected appends, overwritten entries, commits, applied commands, published events, exceptions, snapshots and
/// crashes. It keeps the last 100,000 events. Times are in virtual seconds, and a message has the time of sending.
/// </summary>
public sealed class ClusterTrace
{
    internal const string Heading = "The last events, without the heartbeats that arrived:";

    private const int MaxEvents = 100_000;
    private const int ShownByDefault = 50;

    private readonly Lock _lock = new();
    private readonly Queue<TraceEvent> _events = [];
    private readonly Dictionary<IActorRef, string> _clients = [];
    private readonly Dictionary<Link, LogIndex> _matched = [];
    private readonly ITimeProvider _clock;
    private readonly IReadOnlyList<ServerId> _servers;
    private readonly TraceText _text;
    private LogIndex _lastApplied;
    private bool _hasEnded;

    internal ClusterTrace(ITimeProvider clock, IReadOnlyList<ServerId> servers, PayloadCodec codec)
    {
        _clock = clock;
        _servers = servers;
        _text = new TraceText(codec);
    }

    /// <summary>Returns every event, one on each line. Two runs with the same seed give the same text.</summary>
    public override string ToString() => Join(Events().Select(happened => Row(happened, _text.Of(happened))));

    /// <summary>Returns the last events, one on each line. It leaves out heartbeats that arrived, and counts repeated drops.</summary>
    /// <param name="last">The number of events.</param>
    /// <param name="view">Which events to show.</param>
    public string ToText(int last = ShownByDefault, TraceView view = TraceView.All) =>
        Join(Shown(last, view).Select(line => Row(line.Event, line.Text)));

    /// <summary>Returns the events of <see cref="ToText"/> as a Mermaid sequence diagram. A cross marks a dropped message.</summary>
    /// <param name="last">The number of events.</param>
    /// <param name="view">Which events to show.</param>
    public string ToMermaid(int last = ShownByDefault, TraceView view = TraceView.All)
    {
        var lines = Shown(last, view);
        var servers = _servers.Select(server => server.Value).ToList();
        var clients = lines.SelectMany(line => new[] { line.Event.From, line.Event.To }).OfType<string>().Except(servers);
        return Join(["sequenceDiagram", .. clients.Concat(servers).Select(name => $"    participant {name}"), .. lines.Select(Statement)]);
    }

    /// <summary>Adds an event to the application's view, and so to the whole trace.</summary>
    internal void Tell(string who, object what) => Add(who, null, what, Topic.Application);

    internal void OnApplied(ServerId server, AppliedCommand applied, string? timer, object? result)
    {
        var isFirst = applied.Index > _lastApplied;
        _lastApplied = LogIndex.Max(_lastApplied, applied.Index);

        // The result may be part of a mutable state, so it must become text now.
        var what = new EntryApplied(applied, timer, result is null ? null : _text.OfResult(result, applied.Command));
        Add(server.Value, null, what, TopicOf(isFirst));
    }

    internal void OnFailed(ServerId server, EntryThrew failure, bool isFirst) => Add(server.Value, null, failure, TopicOf(isFirst));

    internal void OnStep(ServerId server, RaftInput input, IReadOnlyList<RaftEffect> effects)
    {
        // A leader uses the same timer to check its quorum, and then usually does nothing but set it again.
        var isTimeout = input is TimerElapsed { Timer: RaftTimer.Election } && effects.Any(effect => effect is RoleChanged or Send);
        if (isTimeout || input is SnapshotTaken or SnapshotReceived)
        {
            Add(server.Value, null, input, Topic.Raft);
        }

        // A candidate's requests and tallies would only repeat the messages.
        foreach (var effect in effects)
        {
            if (effect is RoleChanged or CommitAdvanced or Explanation { Kind: ExplanationKind.Vote or ExplanationKind.Replication })
            {
                Add(server.Value, null, effect, TopicOf(effect is RoleChanged { Role: RaftRole.Leader }));
            }
        }
    }

    internal void OnSent(Transmission sent, TimeSpan[] delays)
    {
        var message = (sent.Message as PeerMessage)?.Message ?? sent.Message;
        Add(sent.From.Value, sent.To.Value, message, IsRoutine(message) ? Topic.Routine : Topic.Raft, delays);
    }

    /// <summary>Adds a client's request. Without delays, it is a request of the client itself, such as one that opens a session.</summary>
    internal void OnRequest(IActorRef? client, ServerId server, object request, TimeSpan[]? delays) =>
        Add(NameOf(client), server.Value, request, TopicOf(delays is not null), delays);

    /// <summary>Adds a server's reply. Without delays, it is a reply that concerns only the client itself, such as a redirect.</summary>
    internal void OnReply(ServerId server, IActorRef client, object reply, TimeSpan[]? delays) =>
        Add(server.Value, NameOf(client), reply, TopicOf(delays is not null), delays);

    /// <summary>Stops recording. What happens while the test is cleaned up would only push its last events out of sight.</summary>
    internal void End() => _lock.Run(() => _hasEnded = true);

    internal static string TimeOf(TimeSpan at) => at.TotalSeconds.ToString("0.000", CultureInfo.InvariantCulture);

    private static Topic TopicOf(bool isOfApplication) => isOfApplication ? Topic.Application : Topic.Raft;

    private static string Join(IEnumerable<string> lines) => string.Join(Environment.NewLine, lines);

    private static string Row(TraceEvent happened, string text)
    {
        var who = happened.To is null ? happened.From : $"{happened.From} {(happened.IsDropped ? "-x" : "->")} {happened.To}";
        return $"{TimeOf(happened.At),9}  {who,-17} {text}";
    }

    private static string Statement(Line line)
    {
        // Mermaid ends a statement at a semicolon, and reads the others as markup.
        var text = new StringBuilder($"{TimeOf(line.Event.At)} ");
        foreach (var character in line.Text)
        {
            text.Append(character is ';' or '#' or '<' or '>' or '&' or '%' or '$' ? $"#{(int)character};" : $"{character}");
        }

        return line.Event switch
        {
            { To: null } => $"    Note over {line.Event.From}: {text}",
            { IsDropped: true } => $"    {line.Event.From}--x{line.Event.To}: {text}",
            _ => $"    {line.Event.From}->>{line.Event.To}: {text}",
        };
    }

    /// <summary>Whether a message says nothing new: a heartbeat, its reply, or a report on a state machine.</summary>
    private bool IsRoutine(object message)
    {
        if (message is not AppendEntriesReply { Success: true } reply)
        {
            return message is AppendEntries { Carried.Count: 0 } or ReportMessage;
        }

        var link = new Link(reply.From, reply.To);
        var isRepeated = _matched.GetValueOrDefault(link) >= reply.MatchIndex;
        _matched[link] = reply.MatchIndex;
        return isRepeated;
    }

    /// <summary>Numbers the clients as they appear, because the names of their actors depend on earlier tests.</summary>
    private string NameOf(IActorRef? client)
    {
        lock (_lock)
        {
            client ??= ActorRefs.Nobody;
            _clients.TryAdd(client, $"client{_clients.Count + 1}");
            return _clients[client];
        }
    }

    private void Add(string from, string? to, object what, Topic topic, TimeSpan[]? delays = null)
    {
        var happened = new TraceEvent(_clock.MonotonicClock, from, to, what, delays, topic);
        lock (_lock)
        {
            if (_hasEnded)
            {
                return;
            }

            _events.Enqueue(happened);
            if (_events.Count > MaxEvents)
            {
                _events.Dequeue();
            }
        }
    }

    private List<TraceEvent> Events() => _lock.Run(() => _events.ToList());

    private List<Line> Shown(int last, TraceView view)
    {
        List<Line> lines = [];

        // The dropped routine messages since the last other event, each with its place in the lines.
        Dictionary<string, int> drops = [];
        foreach (var happened in Events().Where(each => each.IsIn(view)))
        {
            if (happened.Topic != Topic.Routine)
            {
                drops.Clear();
                lines.Add(new Line(happened, _text));
                continue;
            }

            var key = $"{happened.From} {happened.To} {_text.Of(happened)}";
            if (drops.TryAdd(key, lines.Count))
            {
                lines.Add(new Line(happened, _text));
            }
            else
            {
                lines[drops[key]].Count++;
            }
        }

        return [.. lines.TakeLast(last)];
    }

    private readonly record struct Link(ServerId From, ServerId To);

    private sealed class Line(TraceEvent happened, TraceText text)
    {
        public TraceEvent Event => happened;

        public int Count { get; set; } = 1;

        public string Text => Count == 1 ? text.Of(happened) : $"{text.Of(happened)} {Count} times";
    }
}
