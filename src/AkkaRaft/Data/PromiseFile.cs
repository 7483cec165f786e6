using System.Diagnostics;
using AkkaRaft.Core;
using AkkaRaft.Core.Identity;
using AkkaRaft.Core.Messages;
using AkkaRaft.FileSystem;

namespace AkkaRaft.Data;

/// <summary>
/// The file <c>promises</c>, which keeps the <see cref="PeerPromises"/> across restarts. It is never synced: a record that is old, missing
/// or unreadable accuses nobody. Only the actor that receives the peers' messages may use it.
/// </summary>
internal sealed class PromiseFile
{
    public const string Name = "promises";

    private const long Format = 1;
    private const int Numbers = 7;

    /// <summary>Under load, each message raises a promise. The first after a quiet time is written at once.</summary>
    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(50);

    private readonly DataDirectory _directory;
    private readonly string _path;
    private Task<bool> _writing = Task.FromResult(true);
    private long _begunAt;

    /// <exception cref="IOException">The file exists, and cannot be read.</exception>
    public PromiseFile(DataDirectory directory)
    {
        _directory = directory;
        _path = Path.Combine(directory.Path, Name);
        Table = new PeerPromises(File.Exists(_path) ? Read(_path) : []);
    }

    public PeerPromises Table { get; }

    /// <summary>Begins to write what has changed, unless the last write is recent. The caller's thread never waits for the disk.</summary>
    public void SaveInBackground()
    {
        if (!Table.HasChanged || !_writing.IsCompleted || Stopwatch.GetElapsedTime(_begunAt) < MinInterval)
        {
            return;
        }

        // A lasting failure is logged once.
        var hasWorked = _writing.Result;
        var records = Table.TakeRecords();
        _begunAt = Stopwatch.GetTimestamp();
        _writing = Task.Run(() => Write(records, warns: hasWorked));
    }

    /// <summary>Writes the last changes. Call this once the actor has stopped.</summary>
    public void Save()
    {
        if (Table.HasChanged || !_writing.IsCompleted)
        {
            Write(Table.TakeRecords(), warns: true);
        }
    }

    private static IEnumerable<PromiseRecord> Read(string path)
    {
        foreach (var record in File.ReadAllBytes(path).Chunk(NumberRecord.Length))
        {
            if (NumberRecord.Read(record, Numbers) is [Format, var directory, var run, var term, var index, var otherTerm, var otherIndex])
            {
                yield return new PromiseRecord(
                    directory,
                    run,
                    new Promise(new Term(term), new LogIndex(index)),
                    new Promise(new Term(otherTerm), new LogIndex(otherIndex)));
            }
        }
    }

    private bool Write(PromiseRecord[] records, bool warns)
    {
        var bytes = new byte[records.Length * NumberRecord.Length];
        foreach (var (position, (directory, run, highest, other)) in records.Index())
        {
            NumberRecord.Write(
                bytes.AsSpan(position * NumberRecord.Length, NumberRecord.Length),
                [Format, directory, run, highest.Term.Value, highest.Index.Value, other.Term.Value, other.Index.Value]);
        }

        return _directory.TryChange(Name, Overwrite, warns);

        // The file is not truncated first, because a crash would then leave it empty.
        void Overwrite()
        {
            using var file = PrivateFiles.OpenOrCreate(_path, FileShare.ReadWrite | FileShare.Delete);
            file.Write(bytes);
        }
    }
}
