using System.Security.Cryptography;
using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Admission;
using AkkaRaft.Messages;

namespace AkkaRaft.Client;

/// <summary>Has a server take a backup, downloads it in parts, and verifies its checksum.</summary>
internal sealed class BackupDownload(RaftClient client, string contactPoint)
{
    /// <summary>The size of one part of the download. It is well within Akka.Remote's default frame.</summary>
    private const int BackupPartBytes = 48 * 1024;
    private const int MinWindowBytes = 8 * BackupPartBytes;
    private const int MaxWindowBytes = 8 << 20;

    /// <summary>How much a download may delay other messages. In a region, it shares its link with the heartbeats.</summary>
    private static readonly TimeSpan QueueDelay = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// Identifies the backup at the server. Only taking a backup needs permission. Reading it needs this number, so the number must be
    /// impossible to guess.
    /// </summary>
    private readonly long _token = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)));
    private volatile BackupTaken? _taken;
    private volatile bool _isDownloaded;
    private Task _dropped = Task.CompletedTask;

    /// <summary>How fresh the backup must be. By default, the backup has every command that was committed before it began.</summary>
    public Consistency Consistency { get; init; } = Consistency.LinearizableLocal;

    /// <summary>
    /// Has the server capture its state and write it to a file. A download begins with this step, unless the backup is already taken.
    /// </summary>
    public async Task<BackupTaken> TakeAsync(CancellationToken cancellationToken)
    {
        while (_taken is null)
        {
            try
            {
                _taken = await client.QueryAsync<BackupTaken>(new TakeBackup(_token), Consistency, contactPoint, cancellationToken)
                    .ConfigureAwait(false);
            }
            catch (QueryFailedException failure) when (failure.TimedOut)
            {
                cancellationToken.ThrowIfCancellationRequested();
            }
        }

        return _taken;
    }

    /// <summary>
    /// Asks the server with this status by its own address from now on. Behind a balancer, the next connection may lead to another one.
    /// </summary>
    public void StayWith(RaftStatus server)
    {
        var member = server.Members.FirstOrDefault(each => each.Id == server.Server && each.Address.Length > 0);
        if (member?.Node is { HasGlobalScope: true } node && $"{node}" == server.Address)
        {
            contactPoint = member.ContactPath;
        }
    }

    /// <summary>Keeps a file that waits for its download from counting as abandoned. If this fails, the download reports it.</summary>
    public void KeepAlive()
    {
        if (_taken is not null && !_isDownloaded)
        {
            _ = AskServerAsync<BackupPart>(new ReadBackup(_token, Offset: 0, Length: 0), CancellationToken.None);
        }
    }

    /// <summary>Frees the server's file. If this request fails, the server drops the abandoned backup later.</summary>
    public void Drop() => _dropped = AskServerAsync<object?>(new DropBackup(_token), CancellationToken.None);

    /// <summary>Waits until the request to free the server's file has ended. Call this before the client may be stopped.</summary>
    public async Task WhenDroppedAsync() => await _dropped.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Downloads a backup to a stream. Calls <paramref name="written"/> with the bytes written and the total size.</summary>
    public Task<BackupSummary> WriteToAsync(Stream target, Action<long, long>? written, CancellationToken cancellationToken)
    {
        var done = 0L;
        return ReadAsync(WriteAsync, cancellationToken);

        async Task WriteAsync(ReadOnlyMemory<byte> part, long totalBytes)
        {
            await target.WriteAsync(part, cancellationToken).ConfigureAwait(false);
            done += part.Length;
            written?.Invoke(done, totalBytes);
        }
    }

    /// <summary>Downloads a backup. Calls <paramref name="write"/> with each part and the total size.</summary>
    public async Task<BackupSummary> ReadAsync(Func<ReadOnlyMemory<byte>, long, Task> write, CancellationToken cancellationToken)
    {
        try
        {
            return await ReadPartsAsync(write, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not QueryFailedException)
        {
            Drop();
            throw;
        }
    }

    /// <summary>Reads all parts of a backup, several at a time, and returns their SHA-256.</summary>
    public static async Task<string> CopyAsync(
        BackupTaken taken, long token, Func<ReadBackup, Task<BackupPart>> read, Func<ReadOnlyMemory<byte>, long, Task> write,
        ITimeProvider clock)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var parts = new Queue<Task<BackupPart>>();
        var asked = 0L;
        var received = 0L;
        var window = new SendWindow(MinWindowBytes, MaxWindowBytes, QueueDelay);
        while (asked < taken.SizeBytes || parts.Count > 0)
        {
            while (asked < taken.SizeBytes && window.HasRoom)
            {
                var length = (int)Math.Min(BackupPartBytes, taken.SizeBytes - asked);
                parts.Enqueue(read(new ReadBackup(token, asked, length)));
                asked += length;
                window.OnSent(asked, length, clock.HighResMonotonicClock);
            }

            var part = await parts.Dequeue().ConfigureAwait(false);
            received += BackupPartBytes;
            window.OnAcknowledged(received, clock.HighResMonotonicClock);
            hash.AppendData(part.Data.Span);
            await write(part.Data, taken.SizeBytes).ConfigureAwait(false);
        }

        return Convert.ToHexStringLower(hash.GetHashAndReset());
    }

    private async Task<BackupSummary> ReadPartsAsync(Func<ReadOnlyMemory<byte>, long, Task> write, CancellationToken cancellationToken)
    {
        var taken = await TakeAsync(cancellationToken).ConfigureAwait(false);
        var clock = client.System.Scheduler;
        var checksum = await CopyAsync(taken, _token, read => AskServerAsync<BackupPart>(read, cancellationToken), write, clock)
            .ConfigureAwait(false);
        _isDownloaded = true;
        Drop();
        return checksum == taken.Checksum
            ? new BackupSummary(taken.LastIncludedIndex, taken.LastIncludedTerm, taken.SizeBytes, checksum)
            : throw new InvalidDataException($"The SHA-256 of the downloaded backup is {checksum} instead of {taken.Checksum}.");
    }

    private Task<T> AskServerAsync<T>(object query, CancellationToken cancellationToken) =>
        client.QueryAsync<T>(query, Consistency.AtIndex(LogIndex.Zero), contactPoint, cancellationToken);
}
