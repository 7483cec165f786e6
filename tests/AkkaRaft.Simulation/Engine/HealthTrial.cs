namespace AkkaRaft.Simulation;

/// <summary>
/// Tests a healed cluster with slow state machines. If all are equally slow, the leader must stay. If only the leader's hangs, another
/// server must take over and serve the clients.
/// </summary>
internal sealed class HealthTrial(World world, IReadOnlyList<SimulatedServer> healed, SimulationRandom random)
{
    /// <summary>Enough for several attempts to transfer leadership, and for clients to find the new leader.</summary>
    private const long Bound = 15 * Duration.Second;

    public void Run()
    {
        var leader = world.Leader!;
        var successors = healed.Where(server => server != leader && server.CanJoin && leader.Log.Configuration.IsVoter(server.Id)).ToList();
        if (successors.Count == 0 || !random.Chance(0.5))
        {
            return;
        }

        RequireStableLeader(leader);
        RequireHandover(leader);
    }

    private void RequireStableLeader(SimulatedServer leader)
    {
        var term = leader.Core!.CurrentTerm;
        var limit = leader.Options.MaxApplyDelay.Ticks;

        // A server that the administrator has added since the healing could take over too.
        var members = world.Servers.Where(server => leader.Log.Configuration.IsMember(server.Id)).Union(healed).ToList();
        var followers = members.FindAll(server => server != leader);
        foreach (var follower in followers)
        {
            follower.HangStateMachine();
        }

        // Followers get only what the leader has applied, so they must be at work before it stalls.
        var voters = followers.FindAll(server => server.Core?.Leader == leader.Id && leader.Log.Configuration.IsVoter(server.Id));
        world.RunUntil(() => voters.TrueForAll(voter => voter.EntriesWaitSince is not null), world.Now + Bound);
        leader.HangStateMachine();

        // The leader is the last to finish, a little after the limit.
        world.RunUntil(() => leader.EntriesWaitSince is not null, world.Now + Bound);
        world.RunUntil(world.Now + (limit * 11 / 10));
        foreach (var follower in followers)
        {
            follower.ReleaseStateMachine();
        }

        world.RunUntil(world.Now + (limit * 4 / 10));
        leader.ReleaseStateMachine();
        world.RunUntil(world.Now + limit);
        if (world.Leader != leader || leader.Core.CurrentTerm != term)
        {
            throw new InvariantBrokenException("Liveness", $"all state machines were about equally slow, and {leader.Id} lost its leadership");
        }
    }

    private void RequireHandover(SimulatedServer leader)
    {
        leader.HangStateMachine();
        var before = world.Ledger.LastIndex;
        if (!world.RunUntil(() => leader.EntriesWaitSince is not null, world.Now + Bound))
        {
            throw new InvariantBrokenException("Liveness", $"{leader.Id} has committed nothing after entry {before}");
        }

        var completed = world.Clients.Select(client => client.Completed).ToList();

        // A hang in a rebuild takes ten delays to notice. The next leader waits as long if it throws at one of this leader's entries.
        var mayThrow = world.Acting is not null;
        if (!world.RunUntil(HasRecovered, world.Now + ((mayThrow ? 21 : 1) * leader.Options.MaxApplyDelay.Ticks) + Bound))
        {
            throw new InvariantBrokenException("Liveness", $"the state machine of {leader.Id} hangs, and no other server has taken over");
        }

        leader.ReleaseStateMachine();

        bool HasRecovered() =>
            world.Leader is { } next && next != leader && world.Clients.All(client => client.Completed > completed[client.Number]);
    }
}
