using System.Text.Json;
using System.Text.Json.Serialization;

namespace AkkaRaft.RegionHost;

/// <summary>How a host is started. It gets this as JSON in its only argument.</summary>
public sealed record HostSettings(int Port, IReadOnlyList<int> Seeds, string Folder, int Groups)
{
    /// <summary>Runs Akka.Cluster.Sharding with persistent entities on one shared SQLite file, instead of a region.</summary>
    public bool UsesSharding { get; init; }

    /// <summary>Runs a proxy without Akka.Cluster, with the seeds as its contact points.</summary>
    public bool IsProxy { get; init; }

    public bool UsesFileJournal { get; init; }

    /// <summary>Whether the entities are <see cref="Account"/>s instead of <see cref="Counter"/>s.</summary>
    public bool UsesAccounts { get; init; }

    /// <summary>How many entities a load chooses from.</summary>
    public int Entities { get; init; } = 2000;

    public Dictionary<string, string?> RegionOptions { get; init; } = [];

    public string Hocon { get; init; } = "";

    /// <summary>The name or address at which all hosts listen and reach each other.</summary>
    public string Host { get; init; } = Hosts.Loopback;

    /// <summary>The address of each seed, if the hosts are on different machines.</summary>
    public IReadOnlyList<string>? SeedHosts { get; init; }

    public string SystemName { get; init; } = Hosts.SystemName;

    /// <summary>The point at which the process kills itself, such as <c>after-write:2</c>, or null.</summary>
    public string? CrashAt { get; init; }
}

/// <summary>A line of a host's standard input. Orders run at the same time, and each gets an <see cref="Outcome"/> with its id.</summary>
[JsonDerivedType(typeof(AwaitReady), "ready"), JsonDerivedType(typeof(GetStatus), "status")]
[JsonDerivedType(typeof(AddOne), "add"), JsonDerivedType(typeof(RunLoad), "load")]
[JsonDerivedType(typeof(SetApplyWait), "wait"), JsonDerivedType(typeof(SetHang), "hang"), JsonDerivedType(typeof(KillAndTime), "kill")]
[JsonDerivedType(typeof(CountMessages), "messages"), JsonDerivedType(typeof(TouchAllGroups), "touch")]
[JsonDerivedType(typeof(LeaveCluster), "leave"), JsonDerivedType(typeof(TouchAllEntities), "fill")]
[JsonDerivedType(typeof(SumCounts), "sum"), JsonDerivedType(typeof(EchoInGroups), "echo")]
public abstract record Order
{
    public long Id { get; init; }
}

public sealed record AwaitReady : Order;

/// <summary>Returns a <see cref="RegionStatus"/>.</summary>
public sealed record GetStatus : Order;

/// <summary>
/// Makes the host leave its Akka.Cluster, or downs it, once <c>Members</c> are up. While it shuts down, it logs how many groups it leads.
/// </summary>
public sealed record LeaveCluster(int Members, bool IsDowned) : Order;

/// <summary>Returns the entity's new count.</summary>
public sealed record AddOne(string Entity) : Order;

/// <summary>Returns the sum of the counts of all <see cref="HostSettings.Entities"/>, which is the number of applied commands.</summary>
public sealed record SumCounts : Order;

/// <summary>Sends one command to an entity of each group.</summary>
public sealed record TouchAllGroups : Order;

/// <summary>Sends one command of this size to each of the first groups, all at once. Each result is as large.</summary>
public sealed record EchoInGroups(int Groups, int Bytes) : Order;

/// <summary>Sends one command to each of the <see cref="HostSettings.Entities"/>.</summary>
public sealed record TouchAllEntities : Order;

/// <summary>Sends commands to random entities in a closed loop, and returns a <see cref="LoadResult"/>.</summary>
public sealed record RunLoad(int Callers, double Seconds, int? AvoidedGroup = null) : Order;

public sealed record LoadResult(long Commands, long Errors, double Seconds, double P99Milliseconds);

/// <summary>Makes each <c>Apply</c> in this process sleep.</summary>
public sealed record SetApplyWait(int Milliseconds) : Order;

/// <summary>Makes <c>Apply</c> of <see cref="Counter.HangingGroup"/> block in this process, or releases it.</summary>
public sealed record SetHang(bool Hangs) : Order;

/// <summary>Kills another host. Returns the seconds until each group that it led answers, or with Sharding one of its entities.</summary>
public sealed record KillAndTime(int Process, int Port) : Order;

/// <summary>Returns how many messages the region has sent to other nodes.</summary>
public sealed record CountMessages : Order;

/// <summary>A line of a host's standard output. <c>Error</c> is the type and message of an exception.</summary>
public sealed record Outcome(long Id, JsonElement Result, string? Error);
