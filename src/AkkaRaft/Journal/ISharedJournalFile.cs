namespace AkkaRaft.Journal;

/// <summary>A journal in a file whose format the application's persistent actors use too, so that the file could be theirs.</summary>
internal interface ISharedJournalFile
{
    /// <summary>Whether this is the file at a full path.</summary>
    bool Is(string path);

    /// <summary>Whether a Raft server has written to the file. This changes nothing.</summary>
    /// <exception cref="RaftJournalException">The file cannot be read.</exception>
    bool HasLog();
}
