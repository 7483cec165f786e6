using AkkaRaft.Core.Messages;

namespace AkkaRaft.Simulation;

/// <summary>How one direction of a link behaves.</summary>
internal sealed class Link
{
    public const long UsualDelay = 300 * Duration.Microsecond;
    public const long UsualMinDelay = 100 * Duration.Microsecond;

    public double Loss;
    public double Duplication;
    public double Reordering;
    public long MinDelay = UsualMinDelay;
    public long MeanDelay = UsualDelay;

    /// <summary>How many faults cut it at the moment.</summary>
    public int Cuts;

    /// <summary>When the last in-order message arrives.</summary>
    public long LastArrival;
}

/// <summary>A message in flight, with its sender's identity.</summary>
internal sealed record Envelope(RaftMessage Message, long Incarnation, long Start, long History)
{
    public int LatestFormat { get; init; } = Core.Membership.ClusterFormat.Base;
}

/// <summary>
/// Links between servers, and between clients and servers. In-order messages arrive in the order they were sent, as on one connection. A
/// reordered or duplicated message arrives at any time. Messages to a server that is down are lost.
/// </summary>
internal sealed class SimulatedNetwork(World world, int servers, SimulationRandom random)
{
    private readonly Link[] _links = [.. Enumerable.Range(0, servers * servers).Select(_ => new Link())];
    private readonly int[] _clientCuts = new int[servers];

    /// <summary>The loss rate of client requests and answers.</summary>
    public double ClientLoss { get; set; }

    /// <summary>Whether clients that look for their history get answers only from the founders.</summary>
    public bool CutsOffLaterMembers { get; set; }

    public long ClientMeanDelay { get; set; } = 300 * Duration.Microsecond;

    /// <summary>A scenario's message filter: true drops the message.</summary>
    public Func<RaftMessage, bool>? Drops { get; set; }

    public bool DropsReports { get; set; }

    public IReadOnlyList<Link> Links => _links;

    public Link this[int from, int to] => _links[(from * servers) + to];

    public void Send(RaftMessage message, int from, int to)
    {
        if (Drops is not null && Drops(message))
        {
            world.Trace?.Note($"   the scenario drops {TraceText.Of(message)}");
            return;
        }

        Transmit(from, to, new SimulatedEvent(EventKind.Message, to, 0, EnvelopeOf(message, world.Servers[from])), mayBeDuplicated: true);
    }

    /// <summary>Wraps a message with its sender's current identity.</summary>
    public static Envelope EnvelopeOf(RaftMessage message, SimulatedServer sender) =>
        new(message, sender.Disk.Incarnation, sender.LatestStart, sender.Core?.History ?? 0) { LatestFormat = sender.Build.LatestFormat };

    /// <summary>Forwards a client's request to another server. As in Akka, delivery is at most once.</summary>
    public void Forward(Attempt attempt, int from, int to) =>
        Transmit(from, to, new SimulatedEvent(EventKind.ForwardedRequest, to, 0, attempt), mayBeDuplicated: false);

    public void Report(StateReport report, int from, int to)
    {
        if (!DropsReports)
        {
            Transmit(from, to, new SimulatedEvent(EventKind.StateReport, to, 0, report), mayBeDuplicated: true);
        }
    }

    public void Request(Attempt attempt, int to) => TransmitClient(to, new SimulatedEvent(EventKind.Request, to, 0, attempt));

    public void Answer(int from, Attempt attempt, Answer answer) =>
        TransmitClient(from, new SimulatedEvent(EventKind.ClientAnswer, attempt.Client, 0, answer, attempt.Number));

    public void CutClients(int server, int by) => _clientCuts[server] += by;

    public void Cut(int from, int to, int by) => this[from, to].Cuts += by;

    public void CutBothWays(int one, int other, int by)
    {
        Cut(one, other, by);
        Cut(other, one, by);
    }

    /// <summary>
    /// Closes a server's connections, as when its process exits. The other servers are notified, most of them immediately. After a power
    /// loss, they get no notification.
    /// </summary>
    /// <param name="server">The server.</param>
    /// <param name="share">The share of the other servers that are notified.</param>
    public void EndConnectionsOf(int server, double share = 0.9)
    {
        for (var other = 0; other < servers; other++)
        {
            if (other != server && random.Chance(share))
            {
                var isLate = random.Chance(0.2);
                var delay = random.Exponential(isLate ? 100 * Duration.Millisecond : Duration.Millisecond);
                world.Schedule(world.Now + delay, new SimulatedEvent(EventKind.Disconnected, other, 0, null, server));
            }
        }
    }

    private void Transmit(int from, int to, in SimulatedEvent arrival, bool mayBeDuplicated)
    {
        var link = this[from, to];
        world.Statistics.Messages++;
        if (link.Cuts > 0 || random.Chance(link.Loss))
        {
            world.Statistics.MessagesLost++;
            return;
        }

        var at = world.Now + link.MinDelay + random.Exponential(link.MeanDelay);
        if (random.Chance(link.Reordering))
        {
            at += random.Between(0, 50 * Duration.Millisecond);
        }
        else
        {
            at = Math.Max(at, link.LastArrival);
            link.LastArrival = at;
        }

        world.Schedule(at, arrival);
        if (mayBeDuplicated && random.Chance(link.Duplication))
        {
            // Right after the original, or long after it.
            world.Schedule(at + random.Exponential(random.Chance(0.5) ? Duration.Millisecond : 100 * Duration.Millisecond), arrival);
        }
    }

    private void TransmitClient(int server, in SimulatedEvent arrival)
    {
        if (_clientCuts[server] == 0 && !random.Chance(ClientLoss))
        {
            world.Schedule(world.Now + (100 * Duration.Microsecond) + random.Exponential(ClientMeanDelay), arrival);
        }
    }
}
