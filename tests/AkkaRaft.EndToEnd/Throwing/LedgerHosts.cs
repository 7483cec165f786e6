using System.Collections.Concurrent;
using AkkaRaft.EndToEnd.Chaos;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Throwing;

/// <summary>The three hosts of a run. Each wait ends with a <see cref="ChaosFailure"/> as soon as one of them halts or exits.</summary>
internal sealed class LedgerHosts : IDisposable
{
    public static readonly TimeSpan Patience = TimeSpan.FromMinutes(4);

    private readonly ConcurrentQueue<string> _violations = new();

    public LedgerHosts(Variant variant, string folder)
    {
        var firstPort = Ports.Row(Variant.Hosts);
        All = [.. Enumerable.Range(0, Variant.Hosts).Select(node => new LedgerHost(node, firstPort, variant, folder, _violations.Enqueue))];
    }

    public List<LedgerHost> All { get; }

    /// <summary>The host that leads the most groups, according to the last reports.</summary>
    public LedgerHost Leader => All.MaxBy(host => host.Report?.Groups.Count(group => group.Leads) ?? -1)!;

    public Task UntilAsync(string what, Func<bool> condition) => Eventually.IsTrueAsync(
        what,
        () =>
        {
            ThrowIfViolated();
            return Task.FromResult(condition());
        },
        Patience);

    /// <summary>Waits until that many hosts have read from all groups again.</summary>
    public Task UntilServingAsync(int hosts)
    {
        var now = DateTimeOffset.UtcNow;
        return UntilAsync($"{hosts} hosts to read from all groups", () => All.Count(host => host.Report?.Begun > now) >= hosts);
    }

    public void ThrowIfViolated()
    {
        if (_violations.TryPeek(out var first))
        {
            throw new ChaosFailure(first);
        }

        if (All.Find(host => host.HasEndedByItself) is { } ended)
        {
            throw new ChaosFailure($"{ended.Name} ended by itself");
        }
    }

    public void Dispose()
    {
        All.ForEach(host => host.Dispose());
    }
}
