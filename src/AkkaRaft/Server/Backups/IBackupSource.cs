namespace AkkaRaft.Server;

/// <summary>What a <see cref="BackupScheduler"/> saves: the state of a server, or that of a whole region.</summary>
internal interface IBackupSource
{
    /// <summary>
    /// The owner's name, which is part of each file's name. The schedule and the number of backups to keep hold for all files of one owner.
    /// </summary>
    string Owner { get; }

    /// <summary>Returns the history of the state, or 0 if there is nothing to save yet.</summary>
    Task<long> HistoryAsync();

    /// <summary>Writes a backup, and returns the words that say in the log what it holds.</summary>
    Task<string> WriteAsync(Stream target);
}
