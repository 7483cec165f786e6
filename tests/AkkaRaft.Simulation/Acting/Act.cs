using System.Buffers.Binary;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Simulation;

/// <summary>What a command does with a timer.</summary>
internal enum TimerUse
{
    None,
    Single,
    Periodic,
    Cancel,
}

/// <summary>Where a command throws.</summary>
internal enum Bug
{
    None,
    Everywhere,
    InSomeBuilds,

    /// <summary>A bad deployment: in each build that is newer than the command.</summary>
    InLaterBuilds,

    /// <summary>Each run of a server draws its own outcome. This bug and all below are not deterministic.</summary>
    InSomeRuns,

    /// <summary>A transient fault: a server draws the outcome again every two seconds.</summary>
    AtTimes,

    /// <summary>On each server without <see cref="SimulatedServer.HasSetting"/>.</summary>
    WithoutSetting,
}

/// <summary>A command that uses timers and events, and may throw. It leaves the registers alone.</summary>
internal sealed class Act
{
    private const int TimerSerializer = 2;
    private const int EventSerializer = 3;

    public TimerUse Timer { get; init; }

    public string TimerName { get; init; } = "";

    /// <summary>The timer's delay, and its period if it has one.</summary>
    public TimeSpan Delay { get; init; }

    /// <summary>The command of the timer that it starts.</summary>
    public Act? Then { get; init; }

    /// <summary>How many events it publishes.</summary>
    public int Events { get; init; }

    public Bug Bug { get; init; }

    /// <summary>Chooses the builds or the runs.</summary>
    public ulong Salt { get; init; }

    /// <summary>The latest build when the command was sent.</summary>
    public long SentInBuild { get; init; }

    /// <summary>The first build without the bug.</summary>
    public long FixedInBuild { get; set; } = long.MaxValue;

    public TimeSpan Period => Timer == TimerUse.Periodic ? Delay : TimeSpan.Zero;

    /// <summary>A timer carries the number of the attempt that started it.</summary>
    public static Command TimerOf(long attempt) => PayloadOf(TimerSerializer, attempt);

    public static Command EventOf(long attempt) => PayloadOf(EventSerializer, attempt);

    public static bool IsOfTimer(Command command) => command.SerializerId == TimerSerializer;

    public bool ThrowsOn(SimulatedServer server) => server.Build.Number < FixedInBuild && Bug switch
    {
        Bug.Everywhere => true,
        Bug.InSomeBuilds => new SimulationRandom(Salt + (ulong)server.Build.Number).Chance(0.6),
        Bug.InLaterBuilds => server.Build.Number > SentInBuild,
        Bug.InSomeRuns => new SimulationRandom(Salt + (ulong)server.Index + (16 * (ulong)server.Life)).Chance(0.6),
        Bug.AtTimes => new SimulationRandom(Salt + (ulong)(server.LocalTime.TotalSeconds / 2)).Chance(0.4),
        Bug.WithoutSetting => !server.HasSetting,
        _ => false,
    };

    private static Command PayloadOf(int serializer, long attempt)
    {
        var data = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(data, attempt);
        return new Command(serializer, "", data);
    }
}
