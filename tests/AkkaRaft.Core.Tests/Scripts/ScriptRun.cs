using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Tests.Harness;

namespace AkkaRaft.Core.Tests.Scripts;

/// <summary>One run of a script. It records what its cluster does, and checks the paper's five properties after each step.</summary>
internal sealed class ScriptRun
{
    private readonly Dictionary<ServerId, ProtocolOptions> _optionsOf = [];
    private long _requests;
    private long _shownEffects;

    public ScriptRun()
    {
        var properties = new ScriptProperties();
        Cluster = new ScriptedCluster(OptionsOf, seed: 0);
        Cluster.CarriedOut += Show;
        Cluster.Stepped += () => properties.Check(Servers.Where(node => node.Server is not null));
    }

    public ScriptedCluster Cluster { get; }

    public ScriptOutput Output { get; } = new();

    /// <summary>Messages that are held back. They are in flight again once they are released.</summary>
    public List<RaftMessage> Late { get; } = [];

    /// <summary>The settings for servers that start from now on and have none of their own.</summary>
    public ProtocolOptions Options { get; set; } = Story.Settings;

    public TimeSpan Now => Cluster.Now;

    public IEnumerable<ScriptedNode> Servers => Cluster.Nodes.Values;

    public ScriptedNode this[ServerId id] => Cluster.Nodes[id];

    public bool Has(ServerId id) => Cluster.Nodes.ContainsKey(id);

    /// <summary>The id of a server's disk, or 0 if it has none yet.</summary>
    public long IncarnationOf(ServerId id) => Cluster.Nodes.GetValueOrDefault(id)?.Incarnation ?? 0;

    public RequestId NextRequest() => new(++_requests);

    public ProtocolOptions OptionsOf(ServerId id) => _optionsOf.GetValueOrDefault(id, Options);

    public void SetOptionsOf(ServerId id, ProtocolOptions options) => _optionsOf[id] = options;

    public void Start(ServerId id)
    {
        Output.AddHeader($"{id}: start");
        Cluster.Start(id);
    }

    public void Crash(ServerId id)
    {
        Output.AddHeader($"{id}: crash");
        foreach (var write in this[id].Unwritten)
        {
            Output.AddEffect(id, $"write {write.Sequence} is lost", matters: false);
        }

        Cluster.Crash(id);
    }

    public void ResumeDisk(ServerId id)
    {
        if (this[id].Unwritten.LastOrDefault() is { } last)
        {
            Output.AddHeader($"{id}: durable up to write {last.Sequence}");
        }

        Cluster.ResumeDisk(id);
    }

    /// <summary>
    /// Advances the clock until a server's timer is due, and fires it. The core moves an election deadline without resetting the timer, so
    /// a timer that fired too early is fired again.
    /// </summary>
    public void FireTimer(ServerId id, RaftTimer timer, string header)
    {
        var shownBefore = _shownEffects;
        AwaitTimer(id, timer);
        Step(id, new TimerElapsed(Now, timer), header);
        if (timer == RaftTimer.Election && _shownEffects == shownBefore)
        {
            AwaitTimer(id, timer);
            Cluster.Step(id, new TimerElapsed(Now, timer));
        }
    }

    /// <summary>Delivers a message, or drops it if the link is cut or the recipient is down.</summary>
    public void Deliver(RaftMessage message)
    {
        var text = ScriptMessages.Of(message);
        if (Cluster.IsCut(message))
        {
            Output.AddHeader($"{text} (lost: the link is cut)");
        }
        else if (!Has(message.To) || this[message.To].Server is null)
        {
            Output.AddHeader($"{text} (lost: {message.To} is down)");
        }
        else
        {
            Output.AddHeader(text);
            Cluster.Hand(message);
        }
    }

    public void Step(ServerId id, RaftInput input, string header)
    {
        Output.AddHeader(header);
        Cluster.Step(id, input);
    }

    private void AwaitTimer(ServerId id, RaftTimer timer)
    {
        if (!this[id].Timers.Remove(timer, out var due))
        {
            throw new InvalidOperationException($"the {timer} timer of {id} is not set");
        }

        if (due > Now)
        {
            Cluster.Pass(due - Now);
        }
    }

    private void Show(ScriptedNode node, RaftEffect effect, RaftRole former)
    {
        if (ScriptText.Of(effect, node) is { } text)
        {
            Output.AddEffect(node.Id, text, ScriptText.Matters(effect, former));
            _shownEffects++;
        }
    }
}
