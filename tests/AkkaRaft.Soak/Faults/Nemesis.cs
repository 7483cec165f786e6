using AkkaRaft.Soak.Load;
using AkkaRaft.Soak.Subjects;

namespace AkkaRaft.Soak.Faults;

/// <summary>Draws faults from the seed, and inflicts them in episodes: one of the nodes, one of the links, or both at once.</summary>
internal sealed class Nemesis
{
    private static readonly Fault[] AllFaults =
    [
        .. ProcessFaults.All, .. DiskFaults.All, .. SlowDisks.All, .. MemberFaults.All, .. Deployments.All, .. Floods.All,
        .. LinkFaults.All,
    ];

    private readonly Subject _subject;
    private readonly Workload _workload;
    private readonly Random _random;
    private readonly bool _isListed;
    private readonly Deck _nodes;
    private readonly Deck _passing;
    private readonly Deck _links;

    public Nemesis(Subject subject, Workload workload)
    {
        var options = subject.Cluster.Options;
        _subject = subject;
        _workload = workload;
        _random = new Random(options.Seed);
        _isListed = options.Faults.Count > 0;
        Fault[] faults = _isListed ? [.. options.Faults.Select(name => AllFaults.Single(fault => fault.Name == name))] : AllFaults;
        EndsProcesses = Array.Exists(faults, fault => fault.Impact is not (Impact.Links or Impact.Passing));
        _nodes = DeckOf(fault => fault.Impact != Impact.Links);
        _passing = DeckOf(fault => fault.Impact == Impact.Passing);
        _links = DeckOf(fault => fault.Impact == Impact.Links);

        Deck DeckOf(Predicate<Fault> belongs) => new(Array.FindAll(faults, belongs), _isListed ? null : new Random(_random.Next()));
    }

    public static IEnumerable<string> Names => AllFaults.Select(fault => fault.Name);

    /// <summary>Whether a fault that the options list has not occurred yet.</summary>
    public bool HasListedFaultsLeft => _isListed && !(_nodes.HasDealtAll && _links.HasDealtAll);

    /// <summary>Whether some fault of this run can end a process.</summary>
    public bool EndsProcesses { get; }

    /// <summary>Inflicts the next faults, and returns when they have ended and the clients have answers again.</summary>
    public Task RunEpisodeAsync()
    {
        // If only listed faults of the links are left, they come alone. Otherwise a list of deployments would never let them in.
        var ofNodes = HasListedFaultsLeft && _nodes.HasDealtAll ? null : _nodes.Deal();
        var isMixed = _random.Next(2) == 0 && ofNodes?.Impact != Impact.Undisturbed;
        return RunAsync(ofNodes, isMixed || ofNodes is null ? _links.Deal() : null);
    }

    /// <summary>The same, with faults that end no process.</summary>
    public Task RunSteadyEpisodeAsync() => RunAsync(_random.Next(3) == 0 ? _passing.Deal() : null, _links.Deal());

    private async Task RunAsync(Fault? ofNodes, Fault? ofLinks)
    {
        var needsHealth = ofNodes?.Impact is Impact.Procedure or Impact.Undisturbed;
        if (needsHealth)
        {
            await _subject.AwaitHealthAsync();
        }

        // Each fault has its own generator, so that what one draws does not depend on the timing of the other.
        Fault[] faults = [.. new[] { ofNodes, ofLinks }.OfType<Fault>()];
        var strikes = Array.ConvertAll(faults, fault => new Strike(fault.Name, _subject, _workload, new Random(_random.Next())));
        await Task.WhenAll(faults.Zip(strikes, (fault, strike) => Task.Run(() => fault.RunAsync(strike))));
        if (needsHealth)
        {
            await _subject.AwaitHealthAsync();
        }

        await _workload.AwaitAnswersAsync();
        await Task.Delay(TimeSpan.FromSeconds(2 * _random.NextDouble()));
    }

    /// <summary>Deals each fault once before it repeats any. Without a random generator, it keeps their order.</summary>
    private sealed class Deck(Fault[] faults, Random? random)
    {
        private int _dealt;

        public bool HasDealtAll => _dealt >= faults.Length;

        public Fault? Deal()
        {
            if (faults.Length == 0)
            {
                return null;
            }

            var place = _dealt++ % faults.Length;
            if (place == 0)
            {
                random?.Shuffle(faults);
            }

            return faults[place];
        }
    }
}
