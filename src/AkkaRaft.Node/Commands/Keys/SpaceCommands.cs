using System.CommandLine;
using AkkaRaft.KeyValue;

namespace AkkaRaft.Node.Commands.Keys;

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
        var size = Parameters.SizeOption("--history-size", "Compact the history when it exceeds this size, like 32MiB.");
        var age = Parameters.DurationOption("--history-age", "Compact revisions older than this, like 1h; 0 for no limit.", orZero: true);
        var quota = Parameters.SizeOption("--quota", "Raise an alarm and refuse writes when the store exceeds this size, like 2GiB.");
        var clear = Parameters.Flag("--clear-alarm", "Accept writes again after the store has exceeded its quota.");
        return ClientCall.Define("limits", "Shows or changes the store's limits for all nodes.", [size, age, quota, clear], async call =>
        {
            var old = await call.Store.GetLimitsAsync();
            var (historyBytes, quotaBytes) = (call.Get(size) ?? old.HistoryBytes, call.Get(quota) ?? old.QuotaBytes);
            var limits = old with { HistoryBytes = historyBytes, HistoryAge = call.Get(age) ?? old.HistoryAge, QuotaBytes = quotaBytes };
            await (limits == old ? Task.CompletedTask : call.Store.SetLimitsAsync(limits));
            await (call.Get(clear) ? call.Store.ClearAlarmAsync() : Task.CompletedTask);
            var seconds = limits.HistoryAge.TotalSeconds;
            call.Print(
                $"History size: {historyBytes} bytes. History age: {(seconds > 0 ? $"{seconds} s" : "no limit")}."
                    + $" Quota: {quotaBytes} bytes.{(call.Get(clear) ? " The alarm is cleared." : "")}",
                new { historyBytes, historyAgeSeconds = seconds, quotaBytes });
        });
    }
}
