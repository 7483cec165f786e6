using System.Security.Cryptography;
using Akka.Actor;
using Akka.Event;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.FileSystem;
using AkkaRaft.Messages;
using AkkaRaft.Server;
using AkkaRaft.Sharding.Links;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>
/// Takes a backup of the host's regions for a client outside of them, and serves it in parts. It holds one at a time, because each needs
/// room for all data of the regions. A <see cref="Raft.QueryFailed"/> that has timed out tells the client to ask again.
/// </summary>
#pragma warning disable CA1001 // An actor disposes of its fields in PostStop.
internal sealed class RegionDownloads : ReceiveActor, IWithTimers
#pragma warning restore CA1001
{
    private readonly NodeSetup _setup;
    private Download? _current;

    public RegionDownloads(NodeSetup setup)
    {
        _setup = setup;
        Receive<Abandoned>(_ => Drop());
        Receive<BackupQuery>(query => Sender.Tell(AnswerOrFail(query)));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PostStop() => Drop();

    private static Raft.QueryFailed Failed(string why) => new(Reason: null, why, RequestDiagnostics.None);

    /// <summary>Writes the backup, and returns its SHA-256.</summary>
    private async Task<string> WriteAsync(ActorSystem system, FileStream file, CancellationToken cancellation)
    {
        using var guarded = new DiskReserve(file, _setup.Directory, _setup.Settings);
        await RaftRegion.BackupAllAsync(system, guarded, NoQuorumPolicy.Fail, cancellation).ConfigureAwait(false);
        file.Position = 0;
        var checksum = await SHA256.HashDataAsync(file, cancellation).ConfigureAwait(false);
        return Convert.ToHexStringLower(checksum);
    }

    private object AnswerOrFail(BackupQuery query)
    {
        try
        {
            return Answer(query);
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException)
        {
            Drop();
            return Failed($"The node cannot keep the backup on its disk: {FailureText.Of(cause)}");
        }
    }

    private object Answer(BackupQuery query)
    {
        if (query is TakeBackup)
        {
            _current ??= Begin(query.Token);
        }

        if (_current is not { } download || download.Token != query.Token)
        {
            return Failed(query is TakeBackup
                ? "The node is serving another backup. Try again in a minute, or use another node."
                : "The backup was discarded, because the node restarted or the download stalled.");
        }

        Timers.StartSingleTimer(nameof(Abandoned), new Abandoned(), BackupService.AbandonedAfter);
        switch (query)
        {
            case DropBackup:
                Drop();
                return BackupPart.Empty;
            case BackupQuery when !download.Checksum.IsCompleted:
                return Failed("The node is still writing the backup.") with { TimedOut = true };
            case BackupQuery when !download.Checksum.IsCompletedSuccessfully:
                Drop();
                var cause = download.Checksum.Exception;
                return Failed(cause is null ? "The node is stopping." : $"{FailureText.Of(cause).TrimEnd('.')}.");
            case ReadBackup read:
                var data = new byte[Math.Clamp(read.Length, 0, _setup.Settings.MaxAnswerBytes - BackupService.PartOverheadBytes)];
                var length = RandomAccess.Read(download.File.SafeFileHandle, data, Math.Max(0, read.Offset));
                return new BackupPart(data.AsMemory(0, length), length < data.Length ? download.Checksum.Result : "");
            default:
                return new BackupTaken(LogIndex.Zero, Term.Zero);
        }
    }

    private Download Begin(long token)
    {
        var file = RegionBackup.CreateScratchFile(_setup);
        var stop = new CancellationTokenSource();
        return new Download(token, file, stop, WriteAsync(Context.System, file, stop.Token));
    }

    private void Drop()
    {
        if (_current is not { } download)
        {
            return;
        }

        _current = null;
        download.Stop.Cancel();
        download.Checksum.ContinueWith(_ => download.Dispose(), TaskScheduler.Default);
    }

    private sealed record Download(long Token, FileStream File, CancellationTokenSource Stop, Task<string> Checksum) : IDisposable
    {
        public void Dispose()
        {
            File.Dispose();
            Stop.Dispose();
        }
    }

    private sealed record Abandoned : IDeadLetterSuppression;
}
