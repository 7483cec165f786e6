using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.Sockets;
using Npgsql;

namespace AkkaRaft.EndToEnd.EtcdClients;

/// <summary>Inserts rows into every server that accepts them, whatever Patroni says, and records when each server is writable.</summary>
internal sealed class PostgresClients : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly ConcurrentDictionary<NpgsqlConnection, WritablePeriod> _periods = new();
    private readonly Task _running;
    private long _lastRow;

    // An insert can wait for a standby indefinitely, so the probe has its own connection.
    public PostgresClients(IEnumerable<PatroniMember> members) =>
        _running = Task.WhenAll(members.SelectMany(member => new[] { RepeatAsync(member, ProbeAsync), RepeatAsync(member, InsertAsync) }));

    public ConcurrentQueue<(long Row, PatroniMember Server)> Acknowledged { get; } = new();

    public IReadOnlyList<WritablePeriod> Periods => [.. _periods.Values.OrderBy(period => period.From)];

    /// <summary>Returns null if the server is down or the query fails.</summary>
    public static async Task<object?> TryQueryAsync(PatroniMember member, string sql)
    {
        try
        {
            await using var connection = new NpgsqlConnection(member.ConnectionString);
            await connection.OpenAsync();
            return await QueryAsync(connection, sql);
        }
        catch (Exception failure) when (IsOutage(failure))
        {
            return null;
        }
    }

    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await _running;
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _stop.Dispose();
    }

    private static bool IsOutage(Exception failure) => failure is NpgsqlException or IOException or SocketException or TimeoutException;

    private static async Task<object?> QueryAsync(NpgsqlConnection connection, string sql)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync();
    }

    private static async Task<bool> IsWritableAsync(NpgsqlConnection connection) =>
        await QueryAsync(connection, "SELECT pg_is_in_recovery()") is false;

    private async Task RepeatAsync(PatroniMember member, Func<PatroniMember, NpgsqlConnection, Task> step)
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                // A commit that is canceled while it waits for the standby reports success. On a timeout, disconnect instead.
                await using var connection = new NpgsqlConnection($"{member.ConnectionString};Cancellation Timeout=-1");
                await connection.OpenAsync();
                while (!_stop.IsCancellationRequested)
                {
                    await step(member, connection);
                    await Task.Delay(100);
                }
            }
            catch (Exception failure) when (IsOutage(failure))
            {
                await Task.Delay(250);
            }
        }
    }

    // Only a restart makes a primary read-only, so it was writable all the time between two probes on one connection.
    private async Task ProbeAsync(PatroniMember member, NpgsqlConnection connection)
    {
        var asked = _clock.Elapsed;
        if (await IsWritableAsync(connection))
        {
            _periods[connection] = new(member.Name, _periods.GetValueOrDefault(connection)?.From ?? _clock.Elapsed, asked);
        }
    }

    private async Task InsertAsync(PatroniMember member, NpgsqlConnection connection)
    {
        if (await IsWritableAsync(connection))
        {
            var row = Interlocked.Increment(ref _lastRow);
            await QueryAsync(connection, $"CREATE TABLE IF NOT EXISTS written (id bigint); INSERT INTO written VALUES ({row})");
            Acknowledged.Enqueue((row, member));
        }
    }

    internal sealed record WritablePeriod(string Server, TimeSpan From, TimeSpan To);
}
