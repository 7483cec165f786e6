using AkkaRaft.EndToEnd.Chaos;
using AkkaRaft.Node.Terminal;

namespace AkkaRaft.EndToEnd.Throwing;

/// <summary>Draws faults and inflicts them, one after the other. The seed fixes their order, but not who leads at the time.</summary>
internal sealed class HostFaults(LedgerHosts hosts, Deployments deployments, Random random, FaultLog log, Action<string> print)
{
    /// <summary>The cheap faults come more often, because a start takes seconds.</summary>
    private static readonly HostFault[] Weighted =
    [
        HostFault.Kill, HostFault.Kill, HostFault.Kill, HostFault.Pause, HostFault.Pause, HostFault.Pause,
        HostFault.Transfer, HostFault.Transfer, HostFault.Transfer,
        HostFault.TransferToDown, HostFault.Restart, HostFault.RestartAll, HostFault.KillAll,
        HostFault.Deploy, HostFault.Deploy, HostFault.DeployAll, HostFault.DeployAll,
    ];

    private readonly List<HostFault> _unused = [.. Enum.GetValues<HostFault>()];

    public bool HasUsedEachKind => _unused.Count == 0;

    /// <summary>Lets the run end without some kinds of faults.</summary>
    public void Waive(IEnumerable<HostFault> kinds) => _unused.RemoveAll(kinds.Contains);

    public async Task InflictNextAsync()
    {
        // A fix is the harder case, so the shortest run has it in both of its deployments.
        var fixesBug = !HasUsedEachKind || random.Next(3) > 0;
        var kind = DrawKind();
        var hitsLeader = random.Next(3) > 0;
        var follower = random.Next(Variant.Hosts - 1);
        var duration = random.Time(0.5, 4);
        await Task.Delay(random.Time(0.2, 2));

        // A pause or a transfer may come while the last victim starts. If the other faults did, a slow host might never get to serve.
        await hosts.UntilServingAsync(kind is HostFault.Pause or HostFault.Transfer ? Variant.Hosts - 1 : Variant.Hosts);
        var leader = hosts.Leader;
        var followers = hosts.All.FindAll(host => host != leader && host.Report is not null);
        var other = followers[follower % followers.Count];
        var victim = hitsLeader ? leader : other;
        log.Count($"{kind}");
        switch (kind)
        {
            case HostFault.Kill:
                print($"kill -9 {victim.Name}; {leader.Name} leads");
                victim.Kill();
                victim.Start();
                break;
            case HostFault.Restart:
                print($"SIGTERM to {victim.Name}; {leader.Name} leads");
                await victim.StopAsync();
                victim.Start();
                break;
            case HostFault.Pause:
                print($"pause {victim.Name} for {duration.TotalSeconds:0.0} s; {leader.Name} leads");
                await PauseAsync(victim, duration);
                break;
            case HostFault.Transfer:
                print($"transfer to {other.Name}; {leader.Name} leads");
                Transfer(leader, other.Report!);
                break;
            case HostFault.TransferToDown:
                print($"kill -9 {other.Name}, and transfer to it; {leader.Name} leads");
                await TransferToDownAsync(leader, other, duration);
                break;
            case HostFault.RestartAll:
                print("SIGTERM to all");
                await Task.WhenAll(hosts.All.Select(host => host.StopAsync()));
                hosts.All.ForEach(host => host.Start());
                break;
            case HostFault.KillAll:
                print("kill -9 all");
                KillAll();
                break;
            case HostFault.Deploy:
                await deployments.DeployOneAtATimeAsync(fixesBug);
                break;
            case HostFault.DeployAll:
                await deployments.DeployAllAtOnceAsync(fixesBug);
                break;
        }
    }

    private static async Task PauseAsync(LedgerHost victim, TimeSpan duration)
    {
        ProcessSignals.Pause(victim.Program.Id);
        await Task.Delay(duration);
        ProcessSignals.Resume(victim.Program.Id);
    }

    private static void Transfer(LedgerHost requester, HostReport target)
    {
        foreach (var group in target.Groups)
        {
            requester.Program.Send($"{HostLines.Transfer} {group.Number} {group.Server}");
        }
    }

    private static async Task TransferToDownAsync(LedgerHost requester, LedgerHost target, TimeSpan duration)
    {
        var report = target.Report!;
        target.Kill();
        Transfer(requester, report);
        await Task.Delay(duration);
        target.Start();
    }

    private void KillAll()
    {
        // All get the signal before any is waited for, so that none can react to the end of another.
        hosts.All.ForEach(host => host.Program.Kill());
        hosts.All.ForEach(host => host.Kill());
        hosts.All.ForEach(host => host.Start());
    }

    /// <summary>Begins with each kind once, so that the shortest run has them all.</summary>
    private HostFault DrawKind()
    {
        if (HasUsedEachKind)
        {
            return Weighted[random.Next(Weighted.Length)];
        }

        var kind = _unused[random.Next(_unused.Count)];
        _unused.Remove(kind);
        return kind;
    }
}
