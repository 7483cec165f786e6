namespace AkkaRaft.Journal;

internal sealed record ServerJournal(JournalIdentity Identity, JournalReplay Replay, JournalWriter Writer, JournalTrimmer Trimmer);

/// <summary>Exposes the persistent actor's journal operations to its collaborators.</summary>
internal sealed record JournalPort(
    Func<long> LastSequenceNr,
    Action<IReadOnlyList<object>, Action<object>> PersistAll,
    Action<object, Action<object>> Persist,
    Action<long> Delete);
