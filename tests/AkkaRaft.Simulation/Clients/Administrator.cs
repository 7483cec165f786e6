using AkkaRaft.Core;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Simulation;

/// <summary>
/// Changes the cluster's membership and transfers leadership like a careful operator: it requests nothing that would leave the cluster
/// without a majority that has data. Its requests are ordinary attempts, from a client that nobody waits for.
/// </summary>
internal sealed class Administrator(World world)
{
    /// <summary>The client number that distinguishes its answers from those of clients.</summary>
    public const int Number = -1;

    private const int MostVoters = 7;
    private Attempt? _waitingFor;
    private SimulatedServer? _replaced;
    private long _replaceUntil;
    private long _giveUpAt;

    /// <summary>Whether one of its requests may still be in flight.</summary>
    public bool IsWaiting => _waitingFor is not null && world.Now < _giveUpAt;

    /// <summary>The last answer that it received.</summary>
    public Answer? LastAnswer { get; private set; }

    public void Receive(Answer answer, long attempt)
    {
        LastAnswer = answer;
        // The wording of a detail must not change the trace's hash.
        var failure = answer.Failure is null ? null : answer.Failure with { Detail = null };
        world.Trace?.Note($"the administrator is told: {failure?.ToString() ?? $"done at {answer.Index}"}");
        if (_waitingFor?.Number == attempt)
        {
            _waitingFor = null;
        }
    }

    /// <summary>Asks a server, the leader or another one, to transfer the leadership.</summary>
    public void Transfer(SimulatedServer asked, ServerId? target) =>
        Ask(asked, new Administration { IsTransfer = true, Target = target });

    /// <summary>Asks a server for a membership change.</summary>
    public void Change(SimulatedServer asked, params IReadOnlyList<MemberChange> changes) =>
        Ask(asked, new Administration { Changes = changes });

    /// <summary>Starts to remove a follower, wipe its disk and add it again under the same name, all as fast as possible.</summary>
    public void Replace(SimulatedServer server)
    {
        if (IsWaiting || _replaced is not null || world.Leader is not { } leader || leader == server
            || !leader.Log.Configuration.IsMember(server.Id) || !IsCareful(leader.Log.Configuration, [new RemoveMember(server.Id)]))
        {
            return;
        }

        _replaced = server;
        _replaceUntil = world.Now + (3 * Duration.Second);
        Change(leader, new RemoveMember(server.Id));
        ScheduleTurn();
    }

    /// <summary>Continues a replacement.</summary>
    public void TakeTurn()
    {
        if (_replaced is not { } server || world.Now > _replaceUntil)
        {
            _replaced = null;
        }
        else if (world.Prospects.ConfigurationsInForce().Exists(configuration => configuration.IsMember(server.Id)))
        {
            ScheduleTurn();
        }
        else
        {
            _replaced = null;
            server.Members = [];
            server.Wipe(restartAfter: Duration.Millisecond);
            var add = new AddMember(server.Id, $"{server.Id}:1", server.Disk.Incarnation, AsLearner: false);
            if (world.Leader is { } leader && IsCareful(leader.Log.Configuration, [add]))
            {
                Change(leader, add);
            }
        }
    }

    private void ScheduleTurn() =>
        world.Schedule(world.Now + (2 * Duration.Millisecond), new SimulatedEvent(EventKind.AdministratorTurn, 0));

    /// <summary>Requests a random membership change, unless it would be unsafe.</summary>
    public void ChangeSomething(SimulationRandom random)
    {
        if (IsWaiting || world.Leader is not { } leader)
        {
            return;
        }

        var current = leader.Log.Configuration;
        var changes = new List<MemberChange>();
        for (var count = random.Pick([1, 1, 1, 2, 2, 3, 6]); count > 0; count--)
        {
            if (Draw(current, leader, random) is { } change && !changes.Exists(other => other.Id == change.Id))
            {
                changes.Add(change);
            }
        }

        if (changes.Count == 0 || !IsCareful(current, changes))
        {
            return;
        }

        foreach (var add in changes.OfType<AddMember>())
        {
            world.Servers[world.IndexOf(add.Id)].BeAdded();
        }

        Change(random.Chance(0.8) ? leader : random.Pick(world.Running), changes);
    }

    /// <summary>Adds the first running or unused server that is not a member, as a voter.</summary>
    public void Grow()
    {
        if (IsWaiting || world.Leader is not { } leader)
        {
            return;
        }

        var current = leader.Log.Configuration;
        if (current.Learners.IsEmpty && world.Servers.FirstOrDefault(each => !current.IsMember(each.Id) && MayBeAdded(each)) is { } server)
        {
            var add = new AddMember(server.Id, $"{server.Id}:1", server.Disk.Incarnation, AsLearner: false);
            if (IsCareful(current, [add]))
            {
                server.BeAdded();
                Change(leader, add);
            }
        }
    }

    private static bool MayBeAdded(SimulatedServer server) => server is { IsIntact: true, CanJoin: true } && (!server.IsInUse || server.IsUp);

    private MemberChange? Draw(ClusterConfiguration current, SimulatedServer leader, SimulationRandom random)
    {
        if (random.Chance(0.15))
        {
            return new RemoveMember(leader.Id);
        }

        var server = random.Pick(world.Servers);
        if (current.Voters.Contains(server.Id))
        {
            return new RemoveMember(server.Id);
        }

        if (current.IsMember(server.Id))
        {
            return random.Chance(0.5) ? new PromoteMember(server.Id) : new RemoveMember(server.Id);
        }

        return MayBeAdded(server)
            ? new AddMember(server.Id, $"{server.Id}:1", server.Disk.Incarnation, random.Chance(0.3))
            : null;
    }

    /// <summary>Whether servers with data are a majority, whichever of the learners become voters.</summary>
    private bool IsCareful(ClusterConfiguration current, List<MemberChange> changes)
    {
        var removed = changes.OfType<RemoveMember>().Select(change => change.Id).ToHashSet();
        var voters = current.Voters.Where(id => !removed.Contains(id)).ToList();
        var candidates = current.Learners.Where(id => !removed.Contains(id)).Concat(changes.OfType<AddMember>().Select(add => add.Id));
        var most = voters.Union(candidates).ToList();
        var added = changes.OfType<AddMember>().Select(add => KeyValuePair.Create(add.Id, add.Incarnation));
        var next = new ClusterConfiguration(voters, [], [], [], incarnations: current.Incarnations.SetItems(added));
        return voters.Count > 0 && most.Count <= MostVoters && world.Prospects.KeepsMajority(next, most);
    }

    private void Ask(SimulatedServer asked, Administration administration)
    {
        var attempt = world.NewAttempt(number => new Attempt(number, Number, null) { Administration = administration });
        _waitingFor = attempt;
        LastAnswer = null;
        _giveUpAt = world.Now + (5 * Duration.Second);
        world.Trace?.Note($"the administrator asks {asked.Id}: {administration}");
        world.Schedule(world.Now, new SimulatedEvent(EventKind.Request, asked.Index, 0, attempt));
    }
}

/// <summary>An administrator's request: a leadership transfer or a membership change.</summary>
internal sealed record Administration
{
    public bool IsTransfer { get; init; }

    /// <summary>The transfer target; null for the best-placed voter.</summary>
    public ServerId? Target { get; init; }

    public IReadOnlyList<MemberChange> Changes { get; init; } = [];

    public override string ToString() => IsTransfer ? $"transfer to {Target?.Value ?? "the best"}" : string.Join(", ", Changes);
}
