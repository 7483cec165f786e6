namespace AkkaRaft;

/// <summary>Options that take a journal. The journal packages add <c>UseSqlite</c> and <c>UseFileJournal</c>.</summary>
public interface IJournalOptions
{
    /// <inheritdoc cref="RaftServerOptions.UseJournal" />
    void UseJournal(RaftJournal journal, string directory);
}
