namespace AkkaRaft;

/// <summary>
/// A database cannot hold a server's journal: it is missing, is in use, is damaged, or would lose writes. The message is one line
/// that says what is wrong and what would be right.
/// </summary>
/// <param name="message">The line.</param>
/// <param name="cause">The database's own error, if there is one.</param>
public sealed class RaftJournalException(string message, Exception? cause = null) : Exception(message, cause);
