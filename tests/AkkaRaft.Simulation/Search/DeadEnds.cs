using AkkaRaft.Core;
using AkkaRaft.Testing.Linearizability;

namespace AkkaRaft.Simulation;

/// <summary>Checks that a state is no dead end: without further faults, a leader commits a new command, and all members apply it.</summary>
internal static class DeadEnds
{
    private const long Bound = 60 * Duration.Second;
    private const long RetryInterval = 500 * Duration.Millisecond;

    public static void RequireRecovery(World world, SearchBounds bounds)
    {
        world.Trace?.Note("the faults end");
        foreach (var server in world.Servers)
        {
            // The election timeouts of a search are all equal, so only the clocks can end a split vote.
            server.Clock.SetRate(world.Now, 1 + (0.04 * server.Index));
        }

        var deadline = world.Now + Bound;
        while (!TryWrite(world, bounds))
        {
            if (world.Now >= deadline)
            {
                throw new InvariantBrokenException("Liveness", $"not all members apply a new command: {Describe(world)}");
            }

            foreach (var halted in world.Servers.Where(server => server.HaltedAt is not null))
            {
                bounds.Repair?.Invoke(halted);
            }
        }

        world.CheckAtEnd();
    }

    private static bool TryWrite(World world, SearchBounds bounds)
    {
        // A shutdown may end at any time.
        foreach (var server in world.Servers)
        {
            server.RestartAfter(IsLost(server) ? -1 : 0);
        }

        if (!world.RunUntil(() => world.Leader is not null, world.Now + RetryInterval))
        {
            return false;
        }

        var write = world.NewAttempt(number => new Attempt(number, Administrator.Number, new WriteRegister("x", $"{number}")));
        write.MakeCommand(padding: 0);
        world.Network.Request(write, world.Leader!.Index);
        return world.RunUntil(() => write.CommittedAt > 0 && world.Servers.All(HasApplied), world.Now + RetryInterval);

        bool IsLost(SimulatedServer server) => bounds.LosesN1 && server.Index == 0;

        bool HasApplied(SimulatedServer server) => !world.Ledger.Configuration.IsMember(server.Id)
            || (server.IsUp ? server.StateMachine.LastIndex >= write.CommittedAt : IsLost(server));
    }

    private static string Describe(World world) => string.Join("; ", world.Servers.Select(server => server.Core is { } core
        ? $"{server.Id} {core.Role} in t{core.CurrentTerm}, {core.LastApplied}/{core.CommitIndex}/{core.LastLogIndex}"
        : $"{server.Id} {server.Process}"));
}
