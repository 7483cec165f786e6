namespace AkkaRaft.Node.Inspection;

/// <summary>A temporary copy of a journal. SQLite needs write access to read a WAL, and inspection must not change the original.</summary>
internal sealed class JournalCopy : IDisposable
{
    private const string Log = "-wal";
    private static readonly string[] Endings = ["", Log, "-journal"];
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("akkaraft-inspect-");

    public string Path => System.IO.Path.Combine(_folder.FullName, "raft.db");

    public static bool IsSettled(string path) => Endings.Skip(1).All(ending => SizeOf(path + ending) == 0);

    public static long SizeOfLog(string path) => SizeOf(path + Log);

    public static JournalCopy Of(string path)
    {
        var copy = new JournalCopy();
        try
        {
            foreach (var ending in Endings.Where(ending => SizeOf(path + ending) > 0))
            {
                // File.Copy would preserve a read-only file mode.
                using var source = new FileStream(path + ending, FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
                using var target = new FileStream(copy.Path + ending, FileMode.CreateNew, FileAccess.Write);
                source.CopyTo(target);
            }

            return copy;
        }
        catch
        {
            copy.Dispose();
            throw;
        }
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private static long SizeOf(string path) => new FileInfo(path) is { Exists: true } file ? file.Length : 0;
}
