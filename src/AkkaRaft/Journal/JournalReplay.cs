using Akka.Persistence;

namespace AkkaRaft.Journal;

/// <summary>Replays the journal, and refuses one that belongs to another server or has a gap.</summary>
internal sealed class JournalReplay(
    RaftSettings settings, Eventsourced journal, JournalIdentity identity, JournalExtent extent, ServerCore server)
{
    public PersistentState State { get; private set; } = new();

    public long FirstRecord { get; private set; }

    public long LastRecord { get; private set; }

    public bool IsEmpty => LastRecord == 0;

    public void Replay(JournalOwner owner)
    {
        Note(owner);
        var record = journal.LastSequenceNr;
        if (owner.TrimmedUpTo >= record)
        {
            throw new InvariantViolationException($"record {record} says that the journal was trimmed up to {owner.TrimmedUpTo}");
        }

        identity.Recover(owner.Incarnation);

        if (owner.ClusterId != settings.ClusterId)
        {
            var owned = $"the journal of {owner.ServerId} belongs to the cluster '{owner.ClusterId}'";
            server.Failures.Refuse("akka-raft.cluster-id", $"'{settings.ClusterId}'", owned);
        }

        if (owner.ServerId != settings.ServerId)
        {
            server.Failures.Refuse(
                "akka-raft.server-id", $"'{settings.ServerId}'", $"the journal belongs to the server '{owner.ServerId}'");
        }
    }

    public void Replay(RaftEvent raftEvent)
    {
        Note(raftEvent);
        if (FirstRecord == 1 && !identity.HasOwner)
        {
            RefuseForeign();
        }

        State.Replay(raftEvent);
        server.ReplayedTerm = State.CurrentTerm;
    }

    public void Complete()
    {
        // Akka now reports the highest sequence number ever written, including records that the plugin did not replay.
        var written = journal.LastSequenceNr;
        if (written != LastRecord)
        {
            server.Failures.RefuseDamaged(
                $"The journal is truncated: records up to {written} were written, but the last readable record is {LastRecord}.");
        }

        if (LastRecord > 0 && !identity.HasOwner)
        {
            RefuseForeign();
        }

        if (FirstRecord - 1 > extent.TrimmedUpTo)
        {
            server.Failures.RefuseDamaged(
                $"The journal begins with record {FirstRecord}, but was trimmed only up to {extent.TrimmedUpTo}: records are missing.");
        }

        try
        {
            State.Complete();
        }
        catch (InvariantViolationException cause)
        {
            server.Failures.RefuseDamaged(cause.Message, cause);
        }
    }

    public PersistentState ReleaseState()
    {
        var state = State;
        State = new PersistentState();
        return state;
    }

    // Without this check, a missing record goes unnoticed if the remaining entries happen to be contiguous.
    private void Note(object record)
    {
        var number = journal.LastSequenceNr;
        if (FirstRecord == 0)
        {
            FirstRecord = number;
        }
        else if (number != LastRecord + 1)
        {
            throw new InvariantViolationException($"record {LastRecord + 1} is missing, {number} comes next");
        }

        LastRecord = number;
        extent.Note(number, record);
    }

    private void RefuseForeign() => server.Failures.Refuse(
        "akka-raft.journal-plugin-id",
        $"'{settings.JournalPluginId}'",
        "the journal does not begin with a server's name: it was not written by AkkaRaft");
}
