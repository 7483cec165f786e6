namespace AkkaRaft.Simulation;

/// <summary>
/// Tests a healed cluster that is slow. After one slow call, or if all state machines are equally slow, the leader must stay. If only the
/// leader's hangs, another server must take over and serve the clients. On slow disks, a leader must still be elected.
/// </summary>
internal sealed class HealthTrial(World world, IReadOnlyList<SimulatedServer> healed, SimulationRandom random)
{
    /// <summary>Enough for several attempts to transfer leadership, and for clients to find the new leader.</summary>
    private const long Bound = 15 * Duration.Second;

    /// <summary>How long one call may take without an election. With the default settings, that is ten seconds.</summary>
    public static long LongestCall(SimulatedServer server) => server.Options.MaxApplyDelay.Ticks * 10 / 3;

    public void Run()
    {
        var leader = world.Leader!;
        var successors = healed.Where(server => server != leader && server.CanJoin && leader.Log.Configuration.IsVoter(server.Id)).ToList();
        if (successors.Count == 0)
        {
            return;
        }

        if (random.Chance(0.5))
        {
            RequireNoElectionAfterSlowCall(leader);
            RequireStableLeader(leader);
            RequireHandover(leader);
        }
        else if (world.Servers.All(server => server.Options is { PreVote: true, CheckQuorum: true }))
        {
            RequireElectionOnSlowDisks(leader);
        }
    }

    private void RequireNoElectionAfterSlowCall(SimulatedServer leader)
    {
        var term = leader.Core!.CurrentTerm;

        // Without a pause, the call would continue the slow ones from before the healing.
        world.RunUntil(world.Now + leader.Options.MaxApplyDelay.Ticks);
        var time = random.Between(leader.Options.MaxApplyDelay.Ticks, LongestCall(leader) * 9 / 10);
        foreach (var server in random.Chance(0.5) ? [leader] : healed)
        {
            server.NextCallTime = time;
        }

        world.RunUntil(() => leader.NextCallTime == 0, world.Now + Bound);
        world.RunUntil(world.Now + (2 * time) + (2 * leader.Options.MaxApplyDelay.Ticks));
        if (world.Leader != leader || leader.Core.CurrentTerm != term)
        {
            throw new InvariantBrokenException("Liveness", $"one call took {Duration.Text(time)} s, and {leader.Id} lost its leadership");
        }
    }

    /// <summary>Without pre-vote, which a real server always has, each timeout would begin a new term and void the votes.</summary>
    private void RequireElectionOnSlowDisks(SimulatedServer leader)
    {
        var term = leader.Core!.CurrentTerm;
        var sync = (long)((0.4 + (0.4 * random.Fraction())) * leader.Options.MaxWriteStall.Ticks);
        world.SlowAllDisks(sync);
        if (random.Chance(0.5))
        {
            // The follower with the quick disk gets entries that the others lack, so that only it can win.
            random.Pick(healed).ExtraSyncTime = 0;
            world.RunUntil(world.Now + sync);
        }

        leader.Stop("it is killed while the disks are slow", restartAfter: random.Between(0, 2 * sync));

        // An election takes two syncs, so this leaves room for several split votes. A commit would also depend on the size of the batches.
        if (!world.RunUntil(HasSuccessor, world.Now + (20 * sync)))
        {
            throw new InvariantBrokenException("Liveness", $"each sync takes {Duration.Text(sync)} s, and no leader follows term {term}");
        }

        world.SlowAllDisks(0);

        bool HasSuccessor() => world.Leader?.Core is { } next && next.CurrentTerm > term
            && Majorities.Has(next.Configuration, id => world.Servers[world.IndexOf(id)].Core?.Leader == next.Id);
    }

    private void RequireStableLeader(SimulatedServer leader)
    {
        var term = leader.Core!.CurrentTerm;

        // A server that the administrator has added since the healing could take over too.
        var members = world.Servers.Where(server => leader.Log.Configuration.IsMember(server.Id)).Union(healed).ToList();
        var followers = members.FindAll(server => server != leader);

        // A leader stays through one slow call anyway. Only a series shows whether it compares itself with its followers.
        for (var call = 0; call < 3; call++)
        {
            StallAll(leader, followers);
        }

        world.RunUntil(world.Now + leader.Options.MaxApplyDelay.Ticks);
        if (world.Leader != leader || leader.Core.CurrentTerm != term)
        {
            throw new InvariantBrokenException("Liveness", $"all state machines were equally slow, and {leader.Id} lost its leadership");
        }
    }

    private void StallAll(SimulatedServer leader, List<SimulatedServer> followers)
    {
        var limit = leader.Options.MaxApplyDelay.Ticks;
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
        var deadline = world.Now + ((mayThrow ? 21 : 4) * leader.Options.MaxApplyDelay.Ticks) + Bound;
        world.RunUntil(() => HasRecovered() || AwaitsFormerLeader(), deadline);

        // The hanging leader may yet answer the command that has thrown. The halt must end once it has got past it.
        if (AwaitsFormerLeader())
        {
            leader.ReleaseStateMachine();
        }

        if (!world.RunUntil(HasRecovered, deadline + (leader.StateMachineHangs ? 0 : Bound)))
        {
            throw new InvariantBrokenException("Liveness", $"the state machine of {leader.Id} hangs, and no other server has taken over");
        }

        leader.ReleaseStateMachine();

        bool AwaitsFormerLeader() => world.Leader is { Core.Halt.Reason: Core.Engine.HaltReason.LeaderUnheard } next && next != leader;

        bool HasRecovered() => world.Leader is { } next && (next != leader || !leader.StateMachineHangs)
            && world.Clients.All(client => client.Completed > completed[client.Number]);
    }
}
