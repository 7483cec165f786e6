namespace AkkaRaft;

/// <summary>The journal's database is unusable: it is missing, in use or damaged, or it could lose writes.</summary>
public sealed class RaftJournalException(string message, Exception? cause = null) : Exception(message, cause);
