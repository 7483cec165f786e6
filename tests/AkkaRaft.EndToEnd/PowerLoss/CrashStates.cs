namespace AkkaRaft.EndToEnd.PowerLoss;

/// <summary>A bug that is simulated on purpose, to check that the tests detect it.</summary>
internal enum SyncFault
{
    None,

    /// <summary>All syncs are no-ops.</summary>
    NoSyncs,

    /// <summary>The journal's last sync is a no-op, so the writes that it covers were acknowledged too early.</summary>
    LastSyncIsLate,
}

/// <summary>
/// Derives from a process's file operations what its disk may hold after a power loss. Synced data survives. Each later write survives
/// completely, in some sectors or not at all, independently of the others. Of the later name changes in a folder, a prefix survives.
/// </summary>
internal sealed class CrashStates(IReadOnlyList<FileOperation> operations, SyncFault fault)
{
    private const double Whole = 0.35;

    /// <summary>How many operations after a name change are more likely to be drawn as the time of the power loss.</summary>
    private const int BehindName = 6;

    private readonly IReadOnlyList<int> _changesOfNames =
    [
        .. operations.Index().Where(item => item.Item.Kind is FileOperationKind.Rename or FileOperationKind.Delete).Select(item => item.Index),
    ];

    /// <summary>
    /// Draws the time of the power loss: at an acknowledgement, when required data is most likely to be missing; at any operation; or
    /// around one of the few name changes.
    /// </summary>
    /// <param name="random">The source of randomness.</param>
    /// <param name="told">The times of the acknowledgements.</param>
    public DateTime Draw(Random random, IReadOnlyList<DateTime> told)
    {
        var kind = fault == SyncFault.LastSyncIsLate ? 0 : random.Next(4);
        return kind switch
        {
            0 or 1 => told[random.Next(told.Count)],
            2 when _changesOfNames.Count > 0 => operations[Math.Min(
                _changesOfNames[random.Next(_changesOfNames.Count)] + random.Next(BehindName), operations.Count - 1)].Ended,
            _ => operations[random.Next(operations.Count)].Ended,
        };
    }

    /// <summary>Creates the data directory as a power loss at the given time may leave it.</summary>
    /// <param name="moment">When power is lost.</param>
    /// <param name="random">Decides which unsynced data survives.</param>
    /// <param name="folder">The directory, which does not exist yet.</param>
    public void Write(DateTime moment, Random random, string folder)
    {
        var root = Replay(moment);
        var keep = random.Next(4) switch { 0 => 0, 1 => 1, _ => random.NextDouble() };
        WriteFolder(root, folder);

        void WriteFolder(Node directory, string path)
        {
            Directory.CreateDirectory(path);
            var synced = directory.Changes.TakeWhile(change => change.IsDurable).Count();
            var present = new SortedDictionary<string, Node>(StringComparer.Ordinal);
            foreach (var change in directory.Changes.Take(synced + random.Next(directory.Changes.Count - synced + 1)))
            {
                ApplyName(change, present);
            }

            foreach (var (name, node) in present)
            {
                if (node.IsFolder)
                {
                    WriteFolder(node, Path.Combine(path, name));
                }
                else
                {
                    // All hard links to a file have the same bytes.
                    node.Content ??= Content(node.Changes, keep, random);
                    File.WriteAllBytes(Path.Combine(path, name), node.Content);
                }
            }
        }
    }

    private static void ApplyName(Change change, SortedDictionary<string, Node> present)
    {
        var operation = change.Operation;
        if (operation.Kind is FileOperationKind.Delete or FileOperationKind.Rename)
        {
            present.Remove(Path.GetFileName(operation.Path));
        }

        if (change.Named is { } node)
        {
            present[Path.GetFileName(operation.Target.Length > 0 ? operation.Target : operation.Path)] = node;
        }
    }

    private static byte[] Content(List<Change> changes, double keep, Random random)
    {
        var content = new MemoryStream();
        foreach (var change in changes)
        {
            var operation = change.Operation;
            if (change.IsDurable || random.NextDouble() < keep * Whole || (keep == 1))
            {
                Apply(operation, content);
            }
            else if (operation.Kind == FileOperationKind.Write && random.NextDouble() < keep)
            {
                Tear(operation, random.Next(2) == 0 ? 512 : 4096, content, random);
            }
        }

        return content.ToArray();
    }

    private static void Apply(FileOperation operation, MemoryStream content)
    {
        if (operation.Kind == FileOperationKind.Write)
        {
            content.Position = operation.Offset;
            content.Write(operation.Data);
        }
        else
        {
            content.SetLength(operation.Offset);
        }
    }

    /// <summary>Applies only some of the sectors of a write.</summary>
    private static void Tear(FileOperation write, int sector, MemoryStream content, Random random)
    {
        var at = write.Offset;
        var end = write.Offset + write.Data.Length;
        while (at < end)
        {
            var next = Math.Min(end, ((at / sector) + 1) * sector);
            if (random.Next(2) == 0)
            {
                content.Position = at;
                content.Write(write.Data.AsSpan((int)(at - write.Offset), (int)(next - at)));
            }

            at = next;
        }
    }

    /// <summary>Returns the data directory with all changes up to the given time, and whether a sync covers each.</summary>
    private Node Replay(DateTime moment)
    {
        var root = new Node(isFolder: true);
        var current = new Dictionary<string, Node> { [""] = root };
        var ignored = fault == SyncFault.LastSyncIsLate ? LastJournalSync(moment) : null;
        foreach (var operation in operations.Where(operation => operation.Began <= moment))
        {
            var node = current.GetValueOrDefault(operation.Path);
            switch (operation.Kind)
            {
                case FileOperationKind.Create or FileOperationKind.MakeDirectory when node is null:
                    AddName(operation, operation.Path, new Node(isFolder: operation.Kind == FileOperationKind.MakeDirectory));
                    break;
                case FileOperationKind.Create when operation.Offset < 0:
                    break;
                case FileOperationKind.Create or FileOperationKind.Write or FileOperationKind.Truncate:
                    node?.AddWrite(operation);
                    break;
                case FileOperationKind.Link:
                    AddName(operation, operation.Target, node!);
                    break;
                case FileOperationKind.Rename:
                    current.Remove(operation.Path);
                    AddName(operation, operation.Target, node!);
                    MoveContents(operation);
                    break;
                case FileOperationKind.Delete when current.Remove(operation.Path):
                    current[Path.GetDirectoryName(operation.Path)!].Changes.Add(new Change(operation));
                    break;
                case FileOperationKind.Sync when operation.Ended <= moment && operation != ignored && fault != SyncFault.NoSyncs:
                    node?.Changes.FindAll(change => change.Operation.Ended <= operation.Began).ForEach(change => change.IsDurable = true);
                    break;
            }
        }

        return root;

        void AddName(FileOperation operation, string path, Node node)
        {
            current[path] = node;
            current[Path.GetDirectoryName(path)!].Changes.Add(new Change(operation) { Named = node });
        }

        void MoveContents(FileOperation rename)
        {
            foreach (var path in current.Keys.Where(path => path.StartsWith($"{rename.Path}/", StringComparison.Ordinal)).ToList())
            {
                current.Remove(path, out var moved);
                current[rename.Target + path[rename.Path.Length..]] = moved!;
            }
        }
    }

    private FileOperation? LastJournalSync(DateTime moment) => operations.LastOrDefault(operation =>
        operation.Kind == FileOperationKind.Sync && IsJournal(operation.Path) && operation.Ended <= moment);

    private static bool IsJournal(string path) => path == "raft.db-wal" || path.EndsWith(".segment", StringComparison.Ordinal);

    private sealed class Change(FileOperation operation)
    {
        public FileOperation Operation { get; } = operation;

        /// <summary>In a folder: the file or folder that gets a name.</summary>
        public Node? Named { get; init; }

        public bool IsDurable { get; set; }
    }

    /// <summary>A file with its writes, or a folder with the changes of its names. A rename stays within one folder.</summary>
    private sealed class Node(bool isFolder)
    {
        private long _length;

        public bool IsFolder => isFolder;

        public List<Change> Changes { get; } = [];

        /// <summary>The file's content after the power loss; null until it is drawn.</summary>
        public byte[]? Content { get; set; }

        public void AddWrite(FileOperation operation)
        {
            var placed = operation.Offset < 0 ? operation with { Offset = _length } : operation;
            _length = placed.Kind == FileOperationKind.Write ? Math.Max(_length, placed.Offset + placed.Data.Length) : placed.Offset;
            Changes.Add(new Change(placed));
        }
    }
}
