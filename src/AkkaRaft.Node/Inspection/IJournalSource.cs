using AkkaRaft.Wire;

namespace AkkaRaft.Node.Inspection;

/// <summary>Read-only access to a journal without a Raft server.</summary>
internal interface IJournalSource : IDisposable
{
    string Name { get; }

    /// <summary>Null for a database server, or if the files are unreadable.</summary>
    JournalFacts? Facts();

    IReadOnlyList<string> FaultsOfFile();

    /// <summary>All records in order, including deleted and damaged ones. Throws only if reading cannot continue.</summary>
    IEnumerable<JournalRow> Rows(string serverId);

    string? FaultOfTail(string serverId);
}

internal sealed record JournalRow(long SequenceNr, object? Content, string? Fault)
{
    /// <summary>The last trimmed record stays in the journal with this flag. Recovery skips it.</summary>
    public bool IsDeleted { get; init; }

    public static JournalRow Of(long sequenceNr, long? serializer, string manifest, byte[] message)
    {
        if (serializer != RaftMessageSerializer.Id)
        {
            return new JournalRow(sequenceNr, null, $"it was written by serializer {serializer}, which is not AkkaRaft's");
        }

        try
        {
            return new JournalRow(sequenceNr, RaftMessageSerializer.Read(message, manifest), null);
        }
        catch (Exception fault)
        {
            // Damaged bytes can cause any exception.
            return new JournalRow(sequenceNr, null, fault.Message);
        }
    }
}
