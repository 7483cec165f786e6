using System.Diagnostics;
using Akka.Configuration;
using Akka.Event;
using AkkaRaft.Diagnostics;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.Settings;

namespace AkkaRaft.KeyValue.Client;

/// <summary>
/// The limits in a member's HOCON. They are replicated like any others, so a member proposes them when its cluster has formed.
/// </summary>
internal static class ConfiguredLimits
{
    private const string Section = "akka-raft.store-limits";

    private static readonly string[] Keys = ["history-size", "history-age", "quota", "keys-per-write", "tokens", "auth-entries"];
    private static readonly TimeSpan RetryAfter = TimeSpan.FromMilliseconds(200);

    /// <summary>Reads the limits, or returns null if the configuration has none.</summary>
    /// <exception cref="RaftConfigurationException">A key is unknown, or its value is invalid.</exception>
    public static KeyValueLimits? In(Config config)
    {
        NodeSection.Check(config, Section, Keys);
        var reader = new SettingsReader(config);
        var given = KeyChecks.KeysOf(config, Section);
        return given.Count == 0 ? null : given.Aggregate(new KeyValueLimits(), (limits, key) => With(limits, key, reader));
    }

    /// <summary>Proposes the limits unless the store has had its first ones, and warns if the cluster has others.</summary>
    public static async Task ApplyAsync(LocalStore local, KeyValueLimits limits)
    {
        var system = local.Server.System;
        var log = BoundedLog.For(system, typeof(ConfiguredLimits));
        using var client = new LocalClient(local);
        while (!system.WhenTerminated.IsCompleted)
        {
            try
            {
                if (await TryApplyAsync(client, limits).ConfigureAwait(false) is { } actual)
                {
                    if (actual != limits)
                    {
                        log.Warning(
                            "{0} applies only when a cluster forms, and this one has {1}. To change that, run {2}", Section, actual,
                            local.Server.Commands.Quote($"limits {OptionsOf(limits)}"));
                    }

                    return;
                }
            }
            catch (Exception failure) when (failure is RaftRequestException or TimeoutException or ObjectDisposedException)
            {
                log.Debug(failure, "Cannot set the store's limits yet.");
            }

            await Task.Delay(RetryAfter).ConfigureAwait(false);
        }
    }

    private static string OptionsOf(KeyValueLimits limits)
    {
        var size = limits.HistoryBytes == KeyValueLimits.UnlimitedHistory ? "unlimited" : $"{limits.HistoryBytes}";
        var age = limits.HistoryAge == TimeSpan.Zero ? "0" : $"{(long)Math.Ceiling(limits.HistoryAge.TotalMilliseconds)}ms";
        return $"--history-size {size} --history-age {age} --quota {limits.QuotaBytes} --keys-per-write {limits.MaxKeysPerWrite}"
            + $" --tokens {limits.MaxTokens} --auth-entries {limits.MaxAuthEntries}";
    }

    /// <summary>Returns the limits of the cluster, or null if this member cannot tell yet.</summary>
    private static async Task<KeyValueLimits?> TryApplyAsync(LocalClient client, KeyValueLimits limits)
    {
        var local = client.Local;
        await client.CatchUpAsync().ConfigureAwait(false);
        if (local.InitializedLimits() is null)
        {
            var token = local.IsAuthEnabled ? local.Server.MemberTokens.OfLeader : default;
            var request = new StoreRequest(new InitialLimits { Limits = limits.ToMessage() }, token);
            await client.RaftClient.ProposeAsync(request).ConfigureAwait(false);
            await client.CatchUpAsync().ConfigureAwait(false);
        }

        return local.InitializedLimits();
    }

    private static KeyValueLimits With(KeyValueLimits limits, string key, SettingsReader reader)
    {
        var path = $"{Section}.{key}";
        return key switch
        {
            "history-size" when reader.Text(path) == "unlimited" => limits with { HistoryBytes = KeyValueLimits.UnlimitedHistory },
            "history-size" => limits with { HistoryBytes = reader.Size(path, min: 0, what: "unlimited or a size") },
            "history-age" when reader.Text(path) == "0" => limits with { HistoryAge = TimeSpan.Zero },
            "history-age" => limits with { HistoryAge = reader.Time(path, maxDays: 3650, what: "0 or a duration") },
            "quota" => limits with { QuotaBytes = reader.Size(path) },
            "keys-per-write" => limits with { MaxKeysPerWrite = reader.Number(path) },
            "tokens" => limits with { MaxTokens = reader.Number(path) },
            "auth-entries" => limits with { MaxAuthEntries = reader.Number(path) },
            _ => throw new UnreachableException(),
        };
    }
}
