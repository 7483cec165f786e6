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
    public const int MaxWindowBytes = 8 << 20;

    /// <summary>A download waits at least this long for its next part. After a loss, TCP can deliver nothing for seconds.</summary>
    public static readonly TimeSpan MaxStall = TimeSpan.FromSeconds(20);

    /// <summary>How much a download may delay other messages. In a region, it shares its link with the heartbeats.</summary>
    private static readonly TimeSpan QueueDelay = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// Identifies the backup at the server. Only taking a backup needs permission. Reading it needs this number, so the number must be
    /// impossible to guess.
    /// </summary>
    private readonly long _token = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)));
    private volatile BackupTaken? _taken;
    private volatile bool _hasEnded;
    private Task _dropped = Task.CompletedTask;

    /// <summary>How fresh the backup must be. By default, the backup has every command that was committed before it began.</summary>
    public Consistency Consistency { get; init; } = Consistency.LinearizableLocal;

    /// <summary>
    /// Has the server capture its state. A download begins with this step, unless the backup is already taken.
    /// </summary>
    public async Task<BackupTaken> TakeAsync(CancellationToken cancellationToken) => _taken ??=
        await client.QueryAsync<BackupTaken>(new TakeBackup(_token), Consistency, contactPoint, cancellationToken).ConfigureAwait(false);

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

    /// <summary>Keeps a backup that waits for its download from counting as abandoned. If this fails, the download reports it.</summary>
    public void KeepAlive()
    {
        if (_taken is not null && !_hasEnded)
        {
            _ = AskServerAsync<BackupPart>(new ReadBackup(_token, Offset: 0, Length: 0), CancellationToken.None);
        }
    }

    /// <summary>Frees the captured state. If this request fails, the server drops the abandoned backup later.</summary>
    public void Drop() => _dropped = AskServerAsync<object?>(new DropBackup(_token), CancellationToken.None);

    /// <summary>Waits until the request to free the captured state has ended. Call this before the client may be stopped.</summary>
    public async Task WhenDroppedAsync(CancellationToken cancellationToken) =>
        await _dropped.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Downloads a backup to a stream.</summary>
    public Task<BackupSummary> WriteToAsync(Stream target, CancellationToken cancellationToken) =>
        ReadAsync(part => target.WriteAsync(part, cancellationToken).AsTask(), cancellationToken);

    /// <summary>Downloads a backup, and calls <paramref name="write"/> with each part. Its size is known only at the end.</summary>
    public async Task<BackupSummary> ReadAsync(Func<ReadOnlyMemory<byte>, Task> write, CancellationToken cancellationToken)
    {
        try
        {
            var taken = await TakeAsync(cancellationToken).ConfigureAwait(false);
            return await CopyAsync(taken, _token, read => ReadPartAsync(read, cancellationToken), write, client.System.Scheduler)
                .ConfigureAwait(false);
        }
        finally
        {
            _hasEnded = true;
            Drop();
        }
    }

    /// <summary>Reads all parts of a backup, several at a time.</summary>
    /// <exception cref="InvalidDataException">The parts differ from what the server has written.</exception>
    public static async Task<BackupSummary> CopyAsync(
        BackupTaken taken, long token, Func<ReadBackup, Task<BackupPart>> read, Func<ReadOnlyMemory<byte>, Task> write,
        ITimeProvider clock)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var parts = new Queue<Task<BackupPart>>();
        var asked = 0L;
        var received = 0L;
        var window = new SendWindow(MinWindowBytes, MaxWindowBytes, QueueDelay);
        BackupPart part;
        do
        {
            while (window.HasRoom)
            {
                parts.Enqueue(read(new ReadBackup(token, asked, BackupPartBytes)));
                asked += BackupPartBytes;
                window.OnSent(asked, BackupPartBytes, clock.HighResMonotonicClock);
            }

            part = await parts.Dequeue().ConfigureAwait(false);
            received += part.Data.Length;
            window.OnAcknowledged(asked - ((long)parts.Count * BackupPartBytes), clock.HighResMonotonicClock);
            hash.AppendData(part.Data.Span);
            await write(part.Data).ConfigureAwait(false);
        }
        while (part.Checksum.Length == 0);

        // The requests that are left lie beyond the end, so their outcome does not matter.
        _ = Task.WhenAll(parts).ContinueWith(rest => rest.Exception, TaskScheduler.Default);
        var checksum = Convert.ToHexStringLower(hash.GetHashAndReset());
        return checksum == part.Checksum
            ? new BackupSummary(taken.LastIncludedIndex, taken.LastIncludedTerm, received, checksum)
            : throw new InvalidDataException($"The SHA-256 of the downloaded backup is {checksum} instead of {part.Checksum}.");
    }

    private async Task<BackupPart> ReadPartAsync(ReadBackup read, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                return await AskServerAsync<BackupPart>(read, cancellationToken).ConfigureAwait(false);
            }
            catch (QueryFailedException failure) when (failure.TimedOut && !_hasEnded)
            {
                // The state machine has not written this part yet.
            }
        }
    }

    private Task<T> AskServerAsync<T>(object query, CancellationToken cancellationToken) =>
        client.QueryAsync<T>(query, Consistency.AtIndex(LogIndex.Zero), contactPoint, cancellationToken);
}
