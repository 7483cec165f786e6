using System.Diagnostics;
using AkkaRaft.Data;
using AkkaRaft.Messages;
using AkkaRaft.Storage;

namespace AkkaRaft.Server.Backups;

/// <summary>Holds a backup on disk while a client downloads it. Files left by a crash are deleted at the next startup.</summary>
internal sealed class BackupFile : IDisposable
{
    private readonly string _path;
    private readonly StopSignal _stopped = new();
    private FileStream? _file;

    public BackupFile(string path, WriteSnapshot content, TaskScheduler tasks)
    {
        _path = path;
        Taken = Task.Factory.StartNew(() => Write(content), CancellationToken.None, TaskCreationOptions.LongRunning, tasks);
    }

    public Task<BackupTaken> Taken { get; }

    public Stopwatch Idle { get; } = Stopwatch.StartNew();

    public BackupPart Read(long offset, int length)
    {
        _file ??= KnownFile.OpenToRead(_path);
        _file.Position = offset;
        var data = new byte[Math.Min(length, Math.Max(0, _file.Length - offset))];
        _file.ReadExactly(data);
        return new BackupPart(data);
    }

    public void Dispose()
    {
        _stopped.Stop();

        // This also runs a write that has not begun, which a spec's only thread would otherwise wait for forever. Nobody needs its outcome.
        ((Task)Taken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
        _file?.Dispose();
        File.Delete(_path);
    }

    private BackupTaken Write(WriteSnapshot content)
    {
        using var captured = content;
        using var file = new DurableFile(Path.ChangeExtension(_path, ".unfinished"));
        content.WriteTo(file, _stopped);
        var taken = new BackupTaken(content.Header.LastIncludedIndex, content.Header.LastIncludedTerm, file.SizeBytes, file.Checksum());
        file.Keep(_path);
        return taken;
    }
}
