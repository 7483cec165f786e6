using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Data;
using AkkaRaft.Messages;

namespace AkkaRaft.Server;

/// <summary>Replays the journal, and refuses one that belongs to another server or has a gap.</summary>
internal sealed class JournalReplay(RaftSettings settings, ServerJournal journal, ServerContext server)
{
    private long _firstRecord;

    public PersistentState State { get; set; } = new();

    public long LastRecord { get; private set; }

    public bool HasOwner => journal.Extent.HasOwner;

    public bool HasUnfinishedTrim => _firstRecord > 0 && _firstRecord <= journal.Extent.TrimmedUpTo;

    public void Replay(long sequenceNr, JournalOwner owner)
    {
        Note(sequenceNr, owner);
        if (owner.TrimmedUpTo >= LastRecord)
        {
            throw new InvariantViolationException($"record {LastRecord} says that the journal was trimmed up to {owner.TrimmedUpTo}");
        }

        journal.Incarnation = owner.Incarnation;
        if (owner.ClusterId != settings.ClusterId)
        {
            var owned = $"the journal of {owner.ServerId} belongs to the cluster '{owner.ClusterId}'";
            server.Refuse("akka-raft.cluster-id", $"'{settings.ClusterId}'", owned);
        }

        if (owner.ServerId != settings.ServerId)
        {
            server.Refuse("akka-raft.server-id", $"'{settings.ServerId}'", $"the journal belongs to the server '{owner.ServerId}'");
        }

        if (StateFormats.WhyRefused(owner.StateFormat, journal.StateFormat) is { } why)
        {
            server.Refuse("akka-raft.server-id", $"'{settings.ServerId}'", $"the journal of that server {why}");
        }
    }

    public void Replay(long sequenceNr, RaftEvent raftEvent)
    {
        Note(sequenceNr, raftEvent);
        if (_firstRecord == 1 && !HasOwner)
        {
            RefuseForeign();
        }

        State.Replay(raftEvent);
        server.ReplayedTerm = State.CurrentTerm;
    }

    /// <summary>Refuses a record that the migration at the start has left, because its journal was damaged or was not there.</summary>
    public void RefuseUnmigrated(long sequenceNr) => server.RefuseDamaged(
        $"Record {sequenceNr} of the journal is in an earlier format than the data directory. The journal was damaged at its migration,"
        + " or is an old copy.");

    /// <param name="written">The highest sequence number ever written, including records that the plugin did not replay.</param>
    public void Complete(long written)
    {
        var trimmedUpTo = journal.Extent.TrimmedUpTo;
        if (written != LastRecord)
        {
            server.RefuseDamaged(
                $"The journal is truncated: records up to {written} were written, but the last readable record is {LastRecord}.");
        }

        if (LastRecord > 0 && !HasOwner)
        {
            RefuseForeign();
        }

        if (_firstRecord - 1 > trimmedUpTo)
        {
            server.RefuseDamaged(
                $"The journal begins with record {_firstRecord}, but was trimmed only up to {trimmedUpTo}: records are missing.");
        }

        try
        {
            State.Complete();
        }
        catch (InvariantViolationException cause)
        {
            server.RefuseDamaged(cause.Message, cause);
        }
    }

    /// <summary>Checks that record numbers are consecutive. Log indexes alone would not reveal every missing record.</summary>
    private void Note(long number, object record)
    {
        if (_firstRecord == 0)
        {
            _firstRecord = number;
        }
        else if (number != LastRecord + 1)
        {
            throw new InvariantViolationException($"record {LastRecord + 1} is missing; the next record is {number}");
        }

        LastRecord = number;
        journal.Extent.Note(number, record);
    }

    private void RefuseForeign() => server.Refuse(
        "akka-raft.journal-plugin-id",
        $"'{settings.JournalPluginId}'",
        "that journal was not written by AkkaRaft: its first record does not name a server");
}
