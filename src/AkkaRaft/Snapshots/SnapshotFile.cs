using Google.Protobuf;

namespace AkkaRaft.Snapshots;

internal sealed record SnapshotHeader(
    string ClusterId, LogIndex LastIncludedIndex, Term LastIncludedTerm, ClusterConfiguration Configuration)
{
    public int Rules { get; init; } = 1;
}

internal static class SnapshotFileWriter
{
    public static void Write(Stream target, SnapshotHeader header, SessionsCapture<Answer> sessions, Action<Stream> writeState)
    {
        var blocks = new SnapshotBlockWriter(target);
        blocks.WriteFileHead();
        blocks.Write(SnapshotBlock.Header, new Wire.Proto.SnapshotHeader
        {
            ClusterId = header.ClusterId,
            LastIncludedIndex = header.LastIncludedIndex.Value,
            LastIncludedTerm = header.LastIncludedTerm.Value,
            Configuration = CommonSchema.Write(header.Configuration),
            ReplicatedTime = sessions.ReplicatedTime.Ticks,
            Rules = header.Rules,
        }.ToByteArray());
        using (var section = blocks.Section(SnapshotBlock.Sessions))
        {
            SessionsSection.Write(sessions, section);
        }

        using (var section = blocks.Section(SnapshotBlock.State))
        {
            writeState(section);
        }

        blocks.WriteEnd();
    }
}

internal sealed class SnapshotFileReader
{
    private readonly SnapshotBlockReader _blocks;

    public SnapshotFileReader(Stream source)
    {
        _blocks = new SnapshotBlockReader(source);
        _blocks.ReadFileHead();
        _blocks.Read();
        if (_blocks.Kind != SnapshotBlock.Header)
        {
            throw new InvalidDataException($"The snapshot begins with a block of kind {_blocks.Kind} instead of its header.");
        }

        var header = Wire.Proto.SnapshotHeader.Parser.ParseFrom(_blocks.Content);
        Header = new SnapshotHeader(
            header.ClusterId,
            Checked.Index(header.LastIncludedIndex),
            Checked.Term(header.LastIncludedTerm),
            CommonSchema.Read(Checked.Present(header.Configuration)))
        {
            Rules = Math.Max(1, header.Rules),
        };
        _blocks.Read();
        using var section = _blocks.Section(SnapshotBlock.Sessions);
        Sessions = SessionsSection.Read(section, Checked.Time(header.ReplicatedTime));
    }

    public SnapshotHeader Header { get; }

    public SessionsCapture<Answer> Sessions { get; }

    public void ReadState(Action<Stream> read)
    {
        using var section = _blocks.Section(SnapshotBlock.State);
        read(section);

        // The callback may have closed the stream or left bytes unread. Verify those too.
        using var rest = _blocks.Section(SnapshotBlock.State);
        rest.CopyTo(Stream.Null);
        _blocks.ExpectEnd();
    }
}
