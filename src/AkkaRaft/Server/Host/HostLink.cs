using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Server.Protocol;

namespace AkkaRaft.Server.Host;

/// <summary>Keeps a server in step with its host: it takes turns, and reports its changes.</summary>
internal sealed class HostLink(IServerHost host, ServerContext server)
{
    private readonly GroupReporter _reporter = new();
    private IReadOnlyList<ServerProblem> _problems = [];
    private bool _isGathering;

    /// <summary>The timeout that the host will send back.</summary>
    private ElectionTimeout? _awaited;

    /// <summary>The inputs that follow <see cref="Started"/>.</summary>
    public IReadOnlyList<RaftInput> OnStarted() =>
        host.Initial is { } initial ? [new Bootstrap(server.Now, initial), .. host.NewsFor(server)] : host.NewsFor(server);

    /// <summary>
    /// Holds back a timeout that would start an election, until the host has room for it. If all groups campaigned at once, their votes
    /// would queue for longer than the timeout, and each round would start another.
    /// </summary>
    public bool MustAwaitTurn(TimerTick tick)
    {
        if (tick is not ElectionTimeout timeout || ReferenceEquals(timeout, _awaited))
        {
            return false;
        }

        if (!GroupReporter.WouldCampaign(server.Protocol, server.Now))
        {
            return false;
        }

        _awaited = timeout;
        return host.TryDefer(timeout);
    }

    /// <summary>
    /// Holds back a leader's proposals while earlier ones are in progress. Each of many groups gets its commands one by one, and a round of
    /// replication costs about the same for one as for several. The wait ends when entries are applied, or at the next timer.
    /// </summary>
    public bool Gathers(bool canWait)
    {
        _isGathering = host.GathersProposals && canWait && server.Protocol.Role == RaftRole.Leader && server.Protocol.LastApplied < server.Protocol.LastLogIndex;
        return _isGathering;
    }

    /// <summary>Ends the wait for more proposals, and returns whether any were held back.</summary>
    public bool EndGathering()
    {
        var wasGathering = _isGathering;
        _isGathering = false;
        return wasGathering;
    }

    public void OnProblems(IReadOnlyList<ServerProblem> problems)
    {
        if (!problems.SequenceEqual(_problems))
        {
            _problems = problems;
        }

        // The handlers move with each event, so the host learns of them only here, about once a second.
        var handlers = server.Protocol.Role == RaftRole.Leader ? server.Protocol.State.Handlers : [];
        if (!handlers.SequenceEqual(_reporter.Handlers))
        {
            _reporter.Handlers = handlers;
        }

        ReportIfChanged();
    }

    /// <summary>Sends the host a report if something has changed. Call this after each step, before the step's messages are sent.</summary>
    public void ReportIfChanged()
    {
        if (_reporter.Next(server.Protocol, _problems, server.Now) is { } report)
        {
            host.Report(report);
        }
    }
}
