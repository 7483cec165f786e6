using Akka.Persistence;
using AkkaRaft.Core.Engine;
using AkkaRaft.Data;

namespace AkkaRaft.Server;

/// <summary>Writes and deletes the server's records through Akka.Persistence, without making the actor wait.</summary>
internal sealed class JournalWriter(Eventsourced actor, ServerContext server, ServerJournal journal, IProtocolStepper protocol)
{
    /// <summary>Akka's answers to a deletion have no marker interface.</summary>
    public static bool IsDeletionMessage(object message) => message is DeletionDue or DeleteMessagesSuccess or DeleteMessagesFailure;

    /// <summary>Writes the term, the vote or entries, and tells the protocol once all of them are durable.</summary>
    public void Write(Persist persist)
    {
        var write = journal.BeginWrite(persist);
        actor.PersistAllAsync<object>(persist.Events, record =>
        {
            journal.OnWritten(write, actor.LastSequenceNr, record);
            if (write.IsComplete)
            {
                protocol.Step(new Persisted(server.Now, persist.Sequence));
            }
        });
    }

    /// <summary>Writes the first record of a new journal.</summary>
    public void WriteOwner(Action whenWritten) => actor.PersistAsync(journal.BeginOwnerWrite(trimmedUpTo: 0), owner =>
    {
        journal.OnOwnerWritten(actor.LastSequenceNr, owner);
        whenWritten();
    });

    /// <summary>Deletes old records. Persists the trim point first, so that a replay does not mistake the gap for data loss.</summary>
    public void Trim(Compact compact, Action whenWritten)
    {
        if (journal.BeginTrim(compact) is not { } trimPoint)
        {
            return;
        }

        actor.PersistAsync(trimPoint, record =>
        {
            journal.OnTrimPointWritten(actor.LastSequenceNr, record);
            whenWritten();
        });
    }

    /// <summary>Deletes the trimmed records, a few at a time.</summary>
    public void OnDeletionMessage(object message)
    {
        switch (message)
        {
            case DeletionDue due:
                journal.OnDeleting();
                actor.DeleteMessages(due.UpTo);
                break;
            case DeleteMessagesSuccess:
                journal.OnDeleted();
                break;
            case DeleteMessagesFailure failure:
                journal.OnNotDeleted(failure);
                break;
        }
    }
}
