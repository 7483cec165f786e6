using System.Diagnostics;

namespace AkkaRaft.Benchmarks.TypedHost;

/// <summary>Proposes commands in the host's process. Each caller waits for its result before it proposes again.</summary>
internal sealed class Callers(Func<Reserve, Task> propose)
{
    private const int HolderLength = 100;

    public async Task<HostResult> FirstWriteAsync()
    {
        var failures = 0;
        while (!await TryReserveAsync(0))
        {
            failures++;
        }

        return new HostResult { Commands = 1, Failures = failures };
    }

    public Task<HostResult> FillAsync(int records, int callers)
    {
        var next = -1;
        return RunAsync(callers, () => Interlocked.Increment(ref next) is var seat && seat < records ? seat : null);
    }

    public Task<HostResult> LoadAsync(int records, int callers, TimeSpan duration)
    {
        var watch = Stopwatch.StartNew();
        return RunAsync(callers, () => watch.Elapsed < duration ? Random.Shared.Next(records) : null);
    }

    public Task<HostResult> LoadUntilAsync(int records, int callers, Task end) =>
        RunAsync(callers, () => end.IsCompleted ? null : Random.Shared.Next(records));

    /// <summary>Returns callers whose commands also have a list of records.</summary>
    public Callers With(int guests)
    {
        List<Guest> party = [.. Enumerable.Range(0, guests).Select(id => new Guest(id, $"guest {id}", 12.50m, DateTime.UtcNow))];
        return guests == 0 ? this : new Callers(reserve => propose(new ReserveForParty(reserve.Number, reserve.Holder, party)));
    }

    public Task<HostResult> ReplaceAsync(int records, int callers, int commands) =>
        RunAsync(callers, () => Interlocked.Decrement(ref commands) >= 0 ? Random.Shared.Next(records) : null);

    private async Task<HostResult> RunAsync(int callers, Func<int?> nextSeat)
    {
        var watch = Stopwatch.StartNew();
        var results = await Task.WhenAll(Enumerable.Range(0, callers).Select(_ => CallAsync(nextSeat)));
        return new HostResult
        {
            Commands = results.Sum(result => result.Commands),
            Failures = results.Sum(result => result.Failures),
            Seconds = watch.Elapsed.TotalSeconds,
            LongestMilliseconds = results.Max(result => result.LongestMilliseconds),
        };
    }

    private async Task<HostResult> CallAsync(Func<int?> nextSeat)
    {
        long commands = 0;
        long failures = 0;
        double longest = 0;
        while (nextSeat() is { } seat)
        {
            var started = Stopwatch.GetTimestamp();
            while (!await TryReserveAsync(seat))
            {
                failures++;
            }

            commands++;
            longest = Math.Max(longest, Stopwatch.GetElapsedTime(started).TotalMilliseconds);
        }

        return new HostResult { Commands = commands, Failures = failures, LongestMilliseconds = longest };
    }

    private async Task<bool> TryReserveAsync(int seat)
    {
        try
        {
            await propose(new Reserve(seat, Random.Shared.GetHexString(HolderLength)));
            return true;
        }
        catch (RaftRequestException)
        {
            // The caller counts the failure, and the benchmark prints it.
            return false;
        }
    }
}
