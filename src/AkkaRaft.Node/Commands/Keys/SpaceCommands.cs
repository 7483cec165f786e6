using System.CommandLine;
using AkkaRaft.KeyValue;
using AkkaRaft.Node.Commands.Common;

namespace AkkaRaft.Node.Commands.Keys;

/// <summary>The commands <c>compact</c> and <c>limits</c>, which control the size of the store.</summary>
internal static class SpaceCommands
{
    public static Command CreateCompact()
    {
        var revision = Parameters.PositiveNumber<long>("REVISION", "The oldest revision to keep.");
        return ClientCall.Define("compact", "Discards the history before a revision. Current values are kept.", [revision], async call =>
        {
            await call.Store.CompactAsync(call.Get(revision));
            call.Print($"Discarded the history before revision {call.Get(revision)}.", new { compacted = call.Get(revision) });
        });
    }

    public static Command CreateLimits()
    {
        var size = Parameters.SizeOrUnlimitedOption(
            "--history-size", "Compact the history when it exceeds this size, like 32MiB. With unlimited, it counts toward the quota.");
        var age = Parameters.DurationOption("--history-age", "Compact revisions older than this, like 1h; 0 for no limit.", orZero: true);
        var quota = Parameters.SizeOption("--quota", "Raise an alarm and refuse writes when the store exceeds this size, like 2GiB.");
        var clear = Parameters.Flag("--clear-alarm", "Accept writes again after the store has exceeded its quota.");
        var keys = CountOption("--keys-per-write", "Refuse a request that deletes more keys than this. Large deletes delay other writes.");
        var tokens = CountOption("--tokens", "Keep at most this many logins.");
        var entries = CountOption("--auth-entries", "Allow at most this many users, roles and permissions in total.");
        Symbol[] options = [size, age, quota, keys, tokens, entries, clear];
        return ClientCall.Define("limits", "Shows or changes the store's limits for all nodes.", options, async call =>
        {
            var old = await call.Store.GetLimitsAsync();
            var historyBytes = call.Get(size) ?? old.HistoryBytes;
            var quotaBytes = call.Get(quota) ?? old.QuotaBytes;
            var limits = new KeyValueLimits
            {
                HistoryBytes = historyBytes,
                HistoryAge = call.Get(age) ?? old.HistoryAge,
                QuotaBytes = quotaBytes,
                MaxKeysPerWrite = call.Get(keys) ?? old.MaxKeysPerWrite,
                MaxTokens = call.Get(tokens) ?? old.MaxTokens,
                MaxAuthEntries = call.Get(entries) ?? old.MaxAuthEntries,
            };
            if (limits != old)
            {
                await call.Store.SetLimitsAsync(limits);
            }

            if (call.Get(clear))
            {
                await call.Store.ClearAlarmAsync();
            }

            var seconds = limits.HistoryAge.TotalSeconds;
            var ageText = seconds > 0 ? $"{seconds} s" : "no limit";
            var sizeText = historyBytes == KeyValueLimits.UnlimitedHistory ? "unlimited" : $"{historyBytes} bytes";
            var alarmText = call.Get(clear) ? " The alarm is cleared." : "";
            call.Print(
                $"History size: {sizeText}. History age: {ageText}."
                    + $" Quota: {quotaBytes} bytes. Keys per write: {limits.MaxKeysPerWrite}. Tokens: {limits.MaxTokens}."
                    + $" Users, roles and permissions: {limits.MaxAuthEntries}.{alarmText}",
                new
                {
                    historyBytes,
                    historyAgeSeconds = seconds,
                    quotaBytes,
                    keysPerWrite = limits.MaxKeysPerWrite,
                    tokens = limits.MaxTokens,
                    authEntries = limits.MaxAuthEntries,
                });
        });
    }

    private static Option<int?> CountOption(string name, string description) => new(name)
    {
        Description = description,
        CustomParser = result =>
        {
            if (int.TryParse(result.Tokens[0].Value, out var count) && count > 0)
            {
                return count;
            }

            result.AddError($"{name} needs a positive number, not '{result.Tokens[0].Value}'.");
            return null;
        },
    };
}
