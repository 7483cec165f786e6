namespace AkkaRaft.Simulation;

/// <summary>A flood, and then half of the capacity. The seed draws the load, the costs, the clients and the distances.</summary>
internal sealed class OverloadScenario
{
    public static readonly Scenario[] All =
    [
        new("overload", script => new OverloadScenario(script).Play(killsLeader: false)),
        new("overload-with-failover", script => new OverloadScenario(script).Play(killsLeader: true)),
    ];

    private const long Tick = 50 * Duration.Millisecond;
    private const long Phase = 10 * Duration.Second;
    private const long Recovery = 2 * Duration.Second;

    private readonly Stage _stage;
    private readonly SimulationRandom _random;
    private readonly long _cost;
    private readonly FloodingClient[] _clients;
    private readonly List<FloodCall> _calls = [];

    private OverloadScenario(Script script)
    {
        _stage = script.Stage(servers: 3, clients: 0);
        _random = new SimulationRandom(script.Seed);
        _cost = _random.Pick([2, 10, 50]) * Duration.Millisecond;
        var kinds = _random.Pick<bool[]>([[false], [false, true], [true]]);
        var numbers = Enumerable.Range(0, _random.Pick([1, 5, 50]));
        _clients = [.. numbers.SelectMany(_ => kinds, (number, isRead) => new FloodingClient(World, number, _cost, isRead))];
        var distance = _random.Pick([0, 5, 40]) * Duration.Millisecond;
        foreach (var link in World.Network.Links)
        {
            link.MinDelay += distance;
        }
    }

    private World World => _stage.World;

    private void Play(bool killsLeader)
    {
        var load = _random.Pick([1.3, 3, 10]);
        var leader = _stage.StartWithLeader();
        var elected = _stage.LeadersElected;
        Offer(load, Phase);
        if (killsLeader)
        {
            leader.Stop("the scenario kills it", restartAfter: Duration.Second);
            Offer(load, Phase / 2);
        }

        Offer(load, Phase);
        var fellAt = World.Now;
        Offer(load: 0.5, Phase);
        Offer(load: 0, FloodingClient.Timeout.Ticks);

        var setup = $"with {_clients.Length} windows, at {load} times the capacity and {Duration.Text(_cost)} s for each request";
        var goodput = _calls.Count(call => call.SucceededAt > fellAt - Phase && call.SucceededAt <= fellAt) * (double)_cost / Phase;
        var failed = _calls.FindAll(call => call.SucceededAt is null);
        var lastFailure = failed.Select(call => call.StartedAt - fellAt).Append(0).Max();
        _stage.Check(goodput >= 0.8, $"the successes are {goodput:0.00} of the capacity, {setup}");
        _stage.Check(lastFailure <= Recovery, $"a request fails {Duration.Text(lastFailure)} s after the load has fallen, {setup}");
        if (!killsLeader)
        {
            var unknown = failed.Count(call => !call.IsRejected);
            _stage.Check(unknown <= failed.Count / 100, $"{unknown} of {failed.Count} failures are not rejections, {setup}");
            _stage.Check(_stage.LeadersElected == elected, $"there was an election, {setup}");
        }

        _stage.End();
    }

    /// <summary>Starts requests at a multiple of the capacity.</summary>
    private void Offer(double load, long time)
    {
        var before = _calls.Count;
        for (var elapsed = Tick; elapsed <= time; elapsed += Tick)
        {
            Array.ForEach(_clients, client => client.OnTick());
            foreach (var server in _stage.Servers)
            {
                server.OnAdmissionTick();
            }

            while (_calls.Count - before < load * elapsed / _cost)
            {
                _calls.Add(_random.Pick(_clients).Start());
            }

            _stage.RunFor(Tick);
        }
    }
}
