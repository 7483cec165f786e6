using System.Security.Cryptography;
using AkkaRaft.Core;
using AkkaRaft.Messages;

namespace AkkaRaft.Client;

/// <summary>Has a server take a backup, downloads it in parts, and verifies its checksum.</summary>
internal sealed class BackupDownload(RaftClient client, string contactPoint)
{
    /// <summary>Well within Akka.Remote's default frame.</summary>
    private const int BackupPartBytes = 48 * 1024;
    private const int BackupPartsInFlight = 8;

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
        // Only taking a backup needs permission. Reading it needs this number, so it must be impossible to guess.
        var token = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)));
        try
        {
            return await ReadAsync(token, write, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not QueryFailedException)
        {
            // If this request fails too, the server drops the abandoned backup later.
            _ = AskServerAsync<object?>(new DropBackup(token), CancellationToken.None);
            throw;
        }
    }

    private async Task<BackupSummary> ReadAsync(
        long token, Func<ReadOnlyMemory<byte>, long, Task> write, CancellationToken cancellationToken)
    {
        var taken = await TakeBackupAsync(token, cancellationToken).ConfigureAwait(false);
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var parts = new Queue<Task<BackupPart>>();
        var asked = 0L;
        while (asked < taken.SizeBytes || parts.Count > 0)
        {
            while (asked < taken.SizeBytes && parts.Count < BackupPartsInFlight)
            {
                var length = (int)Math.Min(BackupPartBytes, taken.SizeBytes - asked);
                parts.Enqueue(AskServerAsync<BackupPart>(new ReadBackup(token, asked, length), cancellationToken));
                asked += length;
            }

            var part = await parts.Dequeue().ConfigureAwait(false);
            hash.AppendData(part.Data.Span);
            await write(part.Data, taken.SizeBytes).ConfigureAwait(false);
        }

        await AskServerAsync<object?>(new DropBackup(token), cancellationToken).ConfigureAwait(false);
        var checksum = Convert.ToHexStringLower(hash.GetHashAndReset());
        return checksum == taken.Checksum
            ? new BackupSummary(taken.LastIncludedIndex, taken.LastIncludedTerm, taken.SizeBytes, checksum)
            : throw new InvalidDataException($"The SHA-256 of the downloaded backup is {checksum} instead of {taken.Checksum}.");
    }

    private async Task<BackupTaken> TakeBackupAsync(long token, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                return await client.QueryAsync<BackupTaken>(
                    new TakeBackup(token), Consistency.LinearizableLocal, contactPoint, cancellationToken).ConfigureAwait(false);
            }
            catch (QueryFailedException failure) when (failure.TimedOut)
            {
                cancellationToken.ThrowIfCancellationRequested();
            }
        }
    }

    private Task<T> AskServerAsync<T>(object query, CancellationToken cancellationToken) =>
        client.QueryAsync<T>(query, Consistency.AtIndex(LogIndex.Zero), contactPoint, cancellationToken);
}
