using AkkaRaft.Core;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Simulation;

/// <summary>
/// Disk faults, and an operator's response to them. A disk is lost, or is replaced by an older copy, by another member's disk, or by a
/// restored backup.
/// </summary>
internal sealed class DiskFates(World world)
{
    /// <summary>The share of faults that may destroy the last majority with data.</summary>
    private const double Reckless = 0.05;

    /// <summary>Whether no further faults may begin.</summary>
    public bool IsOver { get; set; }

    /// <summary>Begins a fault.</summary>
    /// <returns>What happens at its end.</returns>
    public Action? Begin(Fault fault, SimulatedServer target, SimulationRandom random)
    {
        switch (fault.Kind)
        {
            case FaultKind.Wipe when MayTake(target, random):
                Wipe(target, fault.Length, keepsItsFile: random.Chance(0.5));
                return null;
            case FaultKind.OtherDisk when MayTake(target, random):
                PutOtherDisk(target, random, fault.Length);
                return null;
            case FaultKind.OlderDisk when target is { IsIntact: true, CanJoin: true }:
                var older = target.Disk.Copy();
                return () => PutBack(older, target, random);
            case FaultKind.OlderDiskAtColdStart when HasData(target):
                var earlier = target.Disk.Copy();
                return () => PutBackAtColdStart(earlier, target, random);
            case FaultKind.DamagedLastWrite when HasData(target) && world.Prospects.MayLose(target) && target.Disk.LastWrite is { } last:
                // A leader that this server has helped to depose would have stepped down long before a real machine is back.
                DamageLastWrite(target, everywhere: last.Events.OfType<TermAndVote>().Any() || random.Chance(0.7), random);
                return null;
            case FaultKind.Restore when HasData(target):
                var backup = Backup.Of(target);
                return () => Restore(backup, target, random);
            default:
                return null;
        }
    }

    /// <summary>
    /// Sometimes an operator repairs what cannot recover by itself: a server that refuses its disk or waits with unusable data, or a
    /// cluster without a majority.
    /// </summary>
    public void Repair(SimulationRandom random)
    {
        if (!random.Chance(0.1))
        {
            return;
        }

        var survivors = world.Running.Where(HasData).ToList();
        if (world.Running.Where(NeedsOperator).ToList() is { Count: > 0 } lost)
        {
            Wipe(random.Pick(lost), restartAfter: Duration.Millisecond, keepsItsFile: false);
        }
        else if (survivors.Count > 0 && random.Chance(0.3) && IsDead())
        {
            BeginFrom([Backup.Of(survivors.MaxBy(server => server.DurableLog.LastIndex)!)], random);
        }
    }

    /// <summary>The founders of a cluster that has grown lose their disks, and start with the list of members that formed it.</summary>
    /// <returns>Whether they did.</returns>
    public bool WipeFounders(SimulationRandom random)
    {
        var founders = world.Servers.Take(world.InitialServers).ToList();
        var hasGrown = world.Ledger.Configuration.Voters.Any(voter => world.IndexOf(voter) >= world.InitialServers);
        if (!hasGrown || !(world.Prospects.MayLose(founders) || random.Chance(Reckless)))
        {
            return false;
        }

        foreach (var founder in founders)
        {
            founder.Members = [.. founders.Select(each => each.Id)];
            founder.Wipe(random.Exponential(50 * Duration.Millisecond));
        }

        return true;
    }

    private static bool NeedsOperator(SimulatedServer server) =>
        server.Process == ProcessState.Refused || !server.CanJoin || server is { IsOlder: true, IsUp: false };

    private bool MayTake(SimulatedServer target, SimulationRandom random) => world.Prospects.MayLose(target) || random.Chance(Reckless);

    /// <summary>Whether its disk is worth copying.</summary>
    private bool HasData(SimulatedServer server) => server.IsIntact && server.HistoryName != 0 && server.CanJoin;

    /// <summary>
    /// Wipes a disk. Unless the server keeps its configuration file, it is configured with the current members, or waits to be added if it
    /// is not one of them.
    /// </summary>
    private void Wipe(SimulatedServer target, long restartAfter, bool keepsItsFile)
    {
        var configuration = world.Ledger.Configuration;
        if (!configuration.Voters.IsEmpty && !keepsItsFile)
        {
            target.Members = configuration.IsMember(target.Id) ? [.. configuration.Members] : [];
        }

        target.Wipe(restartAfter);
    }

    private void PutOtherDisk(SimulatedServer target, SimulationRandom random, long downTime)
    {
        var others = world.Running.Where(other => other != target && HasData(other) && !target.HasHad(other.Disk.Incarnation)).ToList();
        if (others.Count > 0)
        {
            var other = random.Pick(others);
            target.Replace(other.Disk.Copy(), $"a copy of {other.Id}'s disk takes the place of its own", downTime);
        }
    }

    /// <summary>
    /// Replaces a server's disk with an earlier copy. That is detected only if another server that remembers more answers. If none has
    /// answered by the time the server is about to vote, the server is stopped permanently.
    /// </summary>
    private void PutBack(SimulatedDisk older, SimulatedServer target, SimulationRandom random)
    {
        if (!IsOver && target.IsIntact && target.Disk.Incarnation == older.Incarnation && MayTake(target, random))
        {
            target.StartFrom(older);
            target.StopsBeforeItVotes = true;
        }
    }

    /// <summary>Rolls a disk back while all servers are down. No server that still runs can then remember more.</summary>
    private void PutBackAtColdStart(SimulatedDisk older, SimulatedServer target, SimulationRandom random)
    {
        if (IsOver || !target.IsIntact || target.Disk.Incarnation != older.Incarnation || !world.Prospects.MayLose(target))
        {
            return;
        }

        world.Statistics.OlderDisksAtColdStart++;
        StopAll(powerLost: random.Chance(0.5), spread: target.Options.ColdStartWait.Ticks / 2, random);
        target.StartFrom(older, UntilLinksAreEmpty());
        target.StopsBeforeItVotes = true;
        target.ColdStartAfter = world.Statistics.LeadersElected;
    }

    /// <summary>The server knows that it has cut a write off, so it must do no harm however late the others come.</summary>
    private void DamageLastWrite(SimulatedServer target, bool everywhere, SimulationRandom random)
    {
        world.Statistics.DamagedLastWrites++;
        var damaged = target.Disk.CopyWithDamagedEnd();
        if (everywhere)
        {
            StopAll(powerLost: true, spread: 2 * target.Options.ColdStartWait.Ticks, random);
        }

        target.StartFrom(damaged, UntilLinksAreEmpty());
    }

    private void StopAll(bool powerLost, long spread, SimulationRandom random)
    {
        foreach (var server in world.Running)
        {
            var isLate = random.Chance(0.4);
            server.Stop("all servers stop", UntilLinksAreEmpty() + (isLate ? random.Between(0, spread) : 0), powerLost);
        }
    }

    /// <summary>A connection does not outlast the machine at its end.</summary>
    private long UntilLinksAreEmpty() => Math.Max(0, world.Network.Links.Max(link => link.LastArrival) - world.Now) + Duration.Millisecond;

    /// <summary>
    /// A backup is restored: after a disaster that took all disks, or by mistake on one member while the others have their data.
    /// </summary>
    private void Restore(Backup backup, SimulatedServer target, SimulationRandom random)
    {
        if (IsOver)
        {
            return;
        }

        if (random.Chance(0.3) || IsDead())
        {
            BeginFrom(random.Chance(0.2) && HasData(target) ? [backup, Backup.Of(target)] : [backup], random);
        }
        else if (MayTake(target, random))
        {
            Restore(backup, target, [.. world.Ledger.Configuration.Members], Duration.Millisecond);
        }
    }

    private static void Restore(Backup backup, SimulatedServer target, ServerId[] members, long downTime)
    {
        target.Members = members;
        target.Replace(backup.RestoreFor(target.Id, members), "a backup is restored", downTime);
    }

    private bool IsDead() => world.Prospects.Of([.. world.Running.Where(server => server.IsIntact)]) == Prospect.Stops;

    /// <summary>
    /// Restarts the cluster from backups, each on a different member, and wipes the others. Sometimes one of those is down, and returns
    /// with its old data: the operator either declares it absent or forgets it.
    /// </summary>
    private void BeginFrom(Backup[] backups, SimulationRandom random)
    {
        ServerId[] members = [.. world.Ledger.Configuration.Members];
        var first = random.Below(members.Length);
        var servers = members.Select((_, i) => world.Servers[world.IndexOf(members[(first + i) % members.Length])]).ToList();
        for (var i = 0; i < servers.Count; i++)
        {
            var downTime = random.Exponential(200 * Duration.Millisecond);
            if (i < backups.Length)
            {
                Restore(backups[i], servers[i], members, downTime);
            }
            else if (i + 1 == servers.Count && random.Chance(0.3) && world.Prospects.Of([servers[i]]) == Prospect.Stops)
            {
                servers[i].Stop("it is away", restartAfter: 3 * Duration.Second);
                servers[0].Absent = random.Chance(0.7) ? [servers[i].Id] : [];
            }
            else
            {
                servers[i].Members = members;
                servers[i].Wipe(downTime);
            }
        }
    }
}
