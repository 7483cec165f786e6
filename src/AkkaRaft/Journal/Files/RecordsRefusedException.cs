namespace AkkaRaft.Journal.Files;

/// <summary>The log refused a write. Nothing was written, and the log remains usable.</summary>
internal sealed class RecordsRefusedException(string message) : InvalidOperationException(message);
