using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;
using AkkaRaft.Benchmarks.LargeState;
using AkkaRaft.Benchmarks.Machine;
using AkkaRaft.Benchmarks.TypedHost;
using AkkaRaft.Core;

namespace AkkaRaft.Benchmarks.Archive;

/// <summary>One replay in a new process, so that its time includes the JIT, and its peak memory is its own.</summary>
internal static class ReplayProcess
{
    private const string Name = "replay";

    /// <summary>Replays a share of the typed host's archive. On disk, it also enumerates the table.</summary>
    public static async Task<ReplayResult> RunAsync(string backups, StateKind kind, double share, CancellationToken cancellation)
    {
        using var worker = Worker.OfThisProgram(Name, JsonSerializer.Serialize(new ReplayOrder(backups, kind, share)));
        return JsonSerializer.Deserialize<ReplayResult>(await worker.ReadAsync(seconds: 0, cancellation))!;
    }

    public static Command CreateCommand()
    {
        var order = new Argument<string>("ORDER");
        var command = new Command(Name) { order };
        command.Hidden = true;
        command.SetAction(async (parsed, _) =>
        {
            var result = await ReplayAsync(JsonSerializer.Deserialize<ReplayOrder>(parsed.GetRequiredValue(order))!);
            Console.WriteLine(JsonSerializer.Serialize(result));
        });
        return command;
    }

    private static async Task<ReplayResult> ReplayAsync(ReplayOrder order)
    {
        var isOnDisk = order.Kind == StateKind.Disk;
        var watch = Stopwatch.StartNew();
        await using var replay = isOnDisk
            ? await RaftReplay.OpenAsync(order.Backups, () => new TableSeats(), new RaftServerOptions().UseStateOnDisk())
            : await RaftReplay.OpenAsync(order.Backups, () => new ImmutableSeats());
        replay.MoveTo(new LogIndex((long)(order.Share * replay.LastIndex.Value)));
        var seconds = watch.Elapsed.TotalSeconds;
        var rows = isOnDisk ? replay.Rows(new Table<int, Seat>("seats")).Count() : 0;
        var peakBytes = ProcessFigures.Of(Environment.ProcessId).PeakResidentBytes;
        return new ReplayResult(replay.Index.Value, seconds, rows, watch.Elapsed.TotalSeconds - seconds, peakBytes);
    }

    private sealed record ReplayOrder(string Backups, StateKind Kind, double Share);
}

internal sealed record ReplayResult(long Entries, double Seconds, int Rows, double RowSeconds, long PeakBytes);
