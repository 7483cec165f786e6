namespace AkkaRaft.Client;

/// <summary>Probes the servers when the leader is unknown or unresponsive.</summary>
internal sealed class LeaderProbe(RaftClientSettings settings, Contacts contacts, ClientPort port, RequestQueue requests)
{
    /// <summary>After the leader disconnects, probes are this many times as frequent for HurryLength intervals.</summary>
    private const int HurryFactor = 4;
    private const int HurryLength = 10;

    private TimeSpan? _lastProbe;
    private TimeSpan _lastAnswer;
    private TimeSpan? _disconnectedAt;

    /// <summary>Without a session, require the leader's own confirmation: a command sent to a dead leader is indeterminate.</summary>
    public bool KnowsLeader => contacts.LeaderPath is not null && (settings.Session || contacts.LeaderHasSpoken);

    public bool IsLeaderUnresponsive
    {
        get
        {
            var since = port.Now - settings.ProbeInterval;
            return _lastAnswer <= since
                && requests.Sent.Any(request => request.Tries is { SentTo: null, WaitsAtServer: false } && request.Tries.SentAt <= since);
        }
    }

    public TimeSpan Interval => !KnowsLeader && port.Now - _disconnectedAt < HurryLength * settings.ProbeInterval
        ? settings.ProbeInterval / HurryFactor
        : settings.ProbeInterval;

    public void NoteDisconnected() => _disconnectedAt = port.Now;

    public bool IsCutOff(Request request) => request.Tries is { SentTo: null } tries && tries.SentAt <= _disconnectedAt;

    public void NoteAnswer(TimeSpan now) => _lastAnswer = now;

    public void Probe()
    {
        var now = port.Now;
        if (!(now - _lastProbe < Interval))
        {
            var most = settings.AsksOneFirst && _lastProbe is null ? 1 : int.MaxValue;
            _lastProbe = now;
            contacts.TellAll(new GetStatus(port.NextId(), WithDigest: false), now, port.Self, most);
        }
    }

    public void AskForMembers()
    {
        var question = new GetStatus(port.NextId(), WithDigest: false);
        if (settings.AsksOneFirst)
        {
            contacts.TellLeader(question, port.Self);
        }
        else
        {
            contacts.TellAll(question, port.Now, port.Self);
        }
    }

    public void ProbeIfDue(TimeSpan now)
    {
        if (IsLeaderUnresponsive || (!KnowsLeader && SomeNeedLeader) || HasWaitedLong(now))
        {
            Probe();
        }
    }

    private bool SomeNeedLeader => requests.Waiting.Any(request => request.NeedsLeader) || requests.Sent.Any(IsCutOff);

    /// <summary>Blocking queries cause no traffic, so a leader change would otherwise go unnoticed.</summary>
    private bool HasWaitedLong(TimeSpan now) =>
        !(now - _lastProbe < settings.QueryResendAfter) && requests.Sent.Any(request => request.Tries.WaitsAtServer);
}
