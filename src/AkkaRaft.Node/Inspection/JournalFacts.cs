namespace AkkaRaft.Node.Inspection;

internal abstract record JournalFacts
{
    public abstract string Subject { get; }

    public abstract object ToJson();
}

internal sealed record SqliteFacts(
    long SizeBytes, long LogSizeBytes, long PageSizeBytes, string JournalMode, string Synchronous, IReadOnlyList<string> Schema)
    : JournalFacts
{
    private static readonly string[] Levels = ["off", "normal", "full", "extra"];

    public override string Subject => "File raft.db";

    public static string LevelOf(long synchronous) =>
        synchronous >= 0 && synchronous < Levels.Length ? Levels[synchronous] : $"{synchronous}";

    public override object ToJson() => new
    {
        sizeBytes = SizeBytes,
        logSizeBytes = LogSizeBytes,
        pageSizeBytes = PageSizeBytes,
        journalMode = JournalMode,
        synchronous = Synchronous,
        schema = Schema,
    };

    public override string ToString() =>
        $"{SizeBytes} bytes and {LogSizeBytes} in its write-ahead log, pages of {PageSizeBytes} bytes,"
        + $" journal_mode={JournalMode}, synchronous={Synchronous}, with {string.Join(", ", Schema)}";
}

internal sealed record RaftLogFacts(int Segments, long SizeBytes, int Spares, long SpareSizeBytes, int Format) : JournalFacts
{
    public override string Subject => "Log";

    public override object ToJson() => new
    {
        segments = Segments,
        sizeBytes = SizeBytes,
        spares = Spares,
        spareSizeBytes = SpareSizeBytes,
        format = Format,
    };

    public override string ToString() =>
        $"{Segments} segments of {SizeBytes} bytes in all, in format {Format}, and {Spares} spare files of {SpareSizeBytes} bytes";
}
