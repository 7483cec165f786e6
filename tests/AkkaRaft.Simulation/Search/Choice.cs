using AkkaRaft.Core;
using AkkaRaft.Core.Engine;

namespace AkkaRaft.Simulation;

/// <summary>Something that can happen to a server at any point of a search.</summary>
/// <param name="Name">Its name in paths and bounds.</param>
/// <param name="IsPossible">Whether it can happen. This must depend on that server alone.</param>
/// <param name="Run">Makes it happen.</param>
internal sealed record Choice(string Name, Func<SearchedServer, bool> IsPossible, Action<SearchedServer> Run)
{
    public static readonly Choice Election =
        new("timeout", each => !each.Server.IsLeader && each.Has(RaftTimer.Election), each => each.Fire(RaftTimer.Election));

    public static readonly Choice QuorumCheck = OfLeader("quorum check", RaftTimer.Election);
    public static readonly Choice Heartbeat = OfLeader("heartbeat", RaftTimer.Heartbeat);
    public static readonly Choice Alarm = new("alarm", each => each.Has(RaftTimer.Deadline), each => each.Fire(RaftTimer.Deadline));

    /// <summary>The process is killed, and loses the writes that were not synced.</summary>
    public static readonly Choice Crash = WhileRunning("crash", server => server.Stop("it crashes", restartAfter: -1));

    /// <summary>The server also forgets what it has applied.</summary>
    public static readonly Choice PowerLoss = WhileRunning("power loss", server => server.Stop("it loses power", -1, powerLost: true));

    public static readonly Choice Shutdown = WhileRunning("shutdown", server => server.BeginStop(restartAfter: -1));
    public static readonly Choice LostDisk = WhileRunning("lost disk", server => server.Wipe(restartAfter: 0));
    public static readonly Choice Restart = new("restart", each => !each.Server.IsUp, each => each.Server.Start());
    public static readonly Choice Setting = WhileRunning("changed setting", server => server.HasSetting = !server.HasSetting);

    public static readonly Choice Sync = Work("sync", EventKind.DiskSynced);
    public static readonly Choice Apply = Work("apply", EventKind.StateMachine);
    public static readonly Choice Progress = Work("progress report", EventKind.Progress);
    public static readonly Choice StoreChunk = Work("stored chunk", EventKind.ChunkStored);

    /// <summary>How often it can happen on a path, on all servers together.</summary>
    public int Budget { get; private init; } = 1;

    /// <summary>The servers that it can happen to, numbered from 1.</summary>
    public IReadOnlyList<int> Servers { get; private init; } = [1, 2, 3];

    /// <summary>
    /// The kind of a server's own work that this choice finishes, or null. Such a choice has no budget. Work for which a case has no
    /// choice is done at once.
    /// </summary>
    public EventKind? Finishes { get; private init; }

    public static Choice Request(string name, Attempt attempt) => new(name, each => each.Server.IsLeader, each => each.Request(attempt));

    public static Choice Read(string name, Attempt attempt) => new(name, each => each.Server.Core?.Leader is not null, each =>
    {
        attempt.MustSee = each.Server.History.Ledger.LastIndex;
        each.Request(attempt);
    });

    public static string Count(int count, string name) => count == 1 ? name : $"{count} × {name}";

    public Choice Times(int budget) => this with { Budget = budget };

    public Choice On(params int[] servers) => this with { Servers = servers };

    public override string ToString()
    {
        var where = Servers.Count == ClusterState.ServerCount ? "" : $" on {string.Join(" or ", Servers.Select(number => $"n{number}"))}";
        return Finishes is null ? Count(Budget, Name) + where : Name + where;
    }

    private static Choice OfLeader(string name, RaftTimer timer) =>
        new(name, each => each.Server.IsLeader && each.Has(timer), each => each.Fire(timer));

    private static Choice WhileRunning(string name, Action<SimulatedServer> run) =>
        new(name, each => each.IsRunning, each => run(each.Server));

    private static Choice Work(string name, EventKind kind) =>
        new(name, each => each.Has(kind), each => each.Run(kind)) { Finishes = kind };
}
