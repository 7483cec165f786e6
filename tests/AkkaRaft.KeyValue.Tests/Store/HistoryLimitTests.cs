using Akka.Configuration;
using AkkaRaft.Diagnostics;
using AkkaRaft.KeyValue.Client;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using static AkkaRaft.KeyValue.Tests.TestStore;

namespace AkkaRaft.KeyValue.Tests.Store;

/// <summary>What a client that compacts the history itself, such as Kubernetes, can rely on.</summary>
public sealed class HistoryLimitTests
{
    private static readonly string Large = new('x', 10_000);

    [Fact]
    public void An_unlimited_history_counts_toward_the_quota_until_a_client_compacts_it()
    {
        var store = new TestStore().With(new KeyValueLimits { HistoryBytes = KeyValueLimits.UnlimitedHistory, QuotaBytes = 105_000 });
        Overwrite(store, times: 10);
        store.AssertRefused(StoreErrors.NoSpace, Put("key", Large));
        Assert.NotNull(store.Get("key", revision: 2));

        store.Apply(new CompactionRequest { Revision = store.Revision }).OrThrow();
        store.AdvanceTime(1);
        store.Apply(new SetAlarm()).OrThrow();

        Overwrite(store, times: 8);
    }

    [Fact]
    public void The_store_warns_while_it_compacts_before_a_client_does()
    {
        var store = new TestStore().With(new KeyValueLimits { HistoryBytes = 30_000 });
        Overwrite(store, times: 10);
        Assert.Null(store.Machine.State.Compactor.WarningWith(OperatorCommands.Unaddressed));

        store.AssertRefused(StoreErrors.Compacted, new CompactionRequest { Revision = 3 });
        Assert.Contains("--history-size", store.Machine.State.Compactor.WarningWith(OperatorCommands.Unaddressed)!.Description);

        store.Apply(new CompactionRequest { Revision = store.Revision }).OrThrow();
        Assert.Null(store.Machine.State.Compactor.WarningWith(OperatorCommands.Unaddressed));
    }

    [Fact]
    public void A_client_that_repeats_its_compaction_causes_no_warning()
    {
        var store = new TestStore();
        Overwrite(store, times: 10);
        store.Apply(new CompactionRequest { Revision = 8 }).OrThrow();

        store.AssertRefused(StoreErrors.Compacted, new CompactionRequest { Revision = 5 });

        Assert.Null(store.Machine.State.Compactor.WarningWith(OperatorCommands.Unaddressed));
    }

    [Theory]
    [InlineData(false, 1000)]
    [InlineData(true, 5000)]
    public void Configured_limits_apply_once_and_never_replace_those_of_an_operator(bool wereSet, long expected)
    {
        var store = wereSet ? new TestStore().With(new KeyValueLimits { QuotaBytes = 5000 }) : new TestStore();

        store.Apply(new InitialLimits { Limits = new KeyValueLimits { QuotaBytes = 1000 }.ToMessage() }).OrThrow();
        store.Apply(new InitialLimits { Limits = new KeyValueLimits { QuotaBytes = 2000 }.ToMessage() }).OrThrow();

        Assert.Equal(expected, store.Query(new GetLimits()).As<StoreLimits>().QuotaBytes);
    }

    [Fact]
    public void Every_limit_can_be_configured()
    {
        var limits = Read("history-size = unlimited, history-age = 1h, quota = 1GiB, keys-per-write = 2, tokens = 3, auth-entries = 4");

        var expected = new KeyValueLimits
        {
            HistoryBytes = KeyValueLimits.UnlimitedHistory,
            HistoryAge = TimeSpan.FromHours(1),
            QuotaBytes = 1 << 30,
            MaxKeysPerWrite = 2,
            MaxTokens = 3,
            MaxAuthEntries = 4,
        };
        Assert.Equal(expected, limits);
    }

    [Theory]
    [InlineData("history = 1MiB", "The valid keys in akka-raft.store-limits are: history-size,")]
    [InlineData("history-size = much", "unlimited or a size")]
    [InlineData("tokens = 0", "akka-raft.store-limits.tokens is '0'")]
    public void A_wrong_limit_is_explained(string setting, string words) =>
        Assert.Contains(words, Assert.Throws<RaftConfigurationException>(() => Read(setting)).Message);

    private static KeyValueLimits? Read(string settings) =>
        ConfiguredLimits.In(ConfigurationFactory.ParseString($"akka-raft.store-limits {{ {settings} }}"));

    private static void Overwrite(TestStore store, int times)
    {
        for (var i = 0; i < times; i++)
        {
            store.Set("key", Large);
        }
    }
}
