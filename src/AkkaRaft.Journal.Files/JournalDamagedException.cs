namespace AkkaRaft.Journal.Files;

/// <summary>A log cannot be used because durable records were lost: a file is missing or corrupt.</summary>
internal sealed class JournalDamagedException(string message) : DataDamagedException(message);
