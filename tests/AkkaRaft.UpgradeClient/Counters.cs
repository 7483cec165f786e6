using Akka.Actor;
using AkkaRaft.KeyValue;
using AkkaRaft.RegionHost;
using AkkaRaft.Sharding;

namespace AkkaRaft.UpgradeClient;

/// <summary>Counters in the key-value store, in the sample bank or in a region.</summary>
/// <param name="ReadAsync">Returns the value of a counter, which is 0 at first.</param>
/// <param name="IncrementAsync">Takes a counter and its last value, and returns the new one.</param>
internal sealed record Counters(Func<string, Task<long>> ReadAsync, Func<string, long, Task<long>> IncrementAsync)
{
    /// <summary>The same as in the test's hosts.</summary>
    public const int RegionGroups = 4;

    public static Counters Of(string kind, ActorSystem system, string[] contacts) => kind switch
    {
        "store" => In(KeyValueClient.Create(system, contacts)),
        "bank" => In(RaftClient.Create(system, contacts)),
        "region" => In(RaftRegion.Get(system)),
        _ => throw new ArgumentException($"'{kind}' is not store, bank or region.", nameof(kind)),
    };

    private static Counters In(KeyValueClient store) => new(
        async key => await store.GetAsync(key) is { } entry ? long.Parse(entry.Value.Text) : 0,
        async (key, last) =>
        {
            var compared = await store.CompareAndSetAsync(key, last == 0 ? null : $"{last}", $"{last + 1}");
            return compared.Succeeded ? last + 1 : throw new InvalidOperationException($"{key} is {compared.Current?.Value}, not {last}.");
        });

    private static Counters In(RaftClient bank) => new(
        async key => (long)await bank.QueryAsync(new Balance(key)),
        async (key, _) => (long)await bank.ProposeAsync(new Deposit(key, 1)));

    private static Counters In(RaftRegion region) => new(
        key => region.QueryAsync(key, new Count()),
        (key, _) => region.ProposeAsync(key, new Increment()));
}
