using AkkaRaft.EndToEnd.Chaos;

namespace AkkaRaft.EndToEnd.Throwing;

/// <summary>Deploys new builds in order. Each deployment ends when all hosts serve, so that no other fault disturbs it.</summary>
internal sealed class Deployments(LedgerHosts hosts, Random random, Action<string> print)
{
    private Build _build = Build.First;

    /// <summary>How often a host without a fix had to wait for it, because a leader with the fix had applied a command.</summary>
    public int Waits { get; private set; }

    public async Task DeployOneAtATimeAsync(bool fixesBug)
    {
        _build = _build.Next(fixesBug);
        var order = Shuffled();
        print($"deploy {Describe(fixesBug)}, one host at a time");
        foreach (var host in order)
        {
            print($"  SIGTERM to {host.Name}; {hosts.Leader.Name} leads");
            await host.StopAsync();
            host.Build = _build;

            // From now on, a leader can have a fix that the remaining hosts lack.
            hosts.All.ForEach(other => other.MayWait = other.Build.Fixes < _build.Fixes);
            host.Start();
            await hosts.UntilAsync($"{host.Name} to serve with {_build}", () => host.Report is not null);
        }

        await hosts.UntilServingAsync(Variant.Hosts);
        hosts.All.ForEach(JudgeWaits);
    }

    public async Task DeployAllAtOnceAsync(bool fixesBug)
    {
        _build = _build.Next(fixesBug);
        var order = Shuffled();
        var lastHostDelay = random.Time(0.1, 2);
        print($"deploy {Describe(fixesBug)}, all at once; {order[^1].Name} starts {lastHostDelay.TotalSeconds:0.0} s late");
        await Task.WhenAll(hosts.All.Select(host => host.StopAsync()));
        hosts.All.ForEach(host => host.Build = _build);
        Array.ForEach(order[..^1], host => host.Start());
        await Task.Delay(lastHostDelay);
        order[^1].Start();
        await hosts.UntilServingAsync(Variant.Hosts);
    }

    private string Describe(bool fixesBug) => fixesBug ? $"{_build}, which fixes a bug" : $"{_build}, which fixes nothing";

    private LedgerHost[] Shuffled()
    {
        var order = hosts.All.ToArray();
        random.Shuffle(order);
        return order;
    }

    /// <summary>Only a leader with the fix is a reason to wait. A follower with the fix must not hold up the others.</summary>
    private void JudgeWaits(LedgerHost host)
    {
        // Each host has been restarted, so these are all leaderships of the new build.
        var leaderships = hosts.All.SelectMany(each => each.Leaderships).ToList();
        while (host.Waits.TryDequeue(out var wait))
        {
            if (!leaderships.Exists(led => led.Group == wait.Group && led.Term <= wait.Term))
            {
                throw new ChaosFailure($"{host.Name} halted before any host with the fix had led: {wait}");
            }

            Waits++;
            print($"  {host.Name} had to wait for the fix: {wait}");
        }
    }
}
