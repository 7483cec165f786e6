using Akka.Persistence;

namespace AkkaRaft.Journal;

internal sealed record ServerJournal(
    JournalIdentity Identity, JournalReplay Replay, JournalWriter Writer, JournalTrimmer Trimmer, DiskMonitor Disk)
{
    public static ServerJournal Of(Eventsourced actor, RaftSettings settings, ServerCore server, Action confirmed)
    {
        var (identity, extent) = (new JournalIdentity(settings), new JournalExtent());
        var writer = new JournalWriter(actor, extent, server, confirmed);
        return new ServerJournal(
            identity,
            new JournalReplay(settings, actor, identity, extent, server),
            writer,
            new JournalTrimmer(actor, writer, identity, extent, server),
            new DiskMonitor(DiskSpace.Of(settings), server));
    }
}
