using System.Data.Common;

namespace AkkaRaft.Node.Inspection;

/// <summary>Reads the Akka.Persistence.Sql journal table.</summary>
internal static class JournalTable
{
    public static IEnumerable<JournalRow> Rows(DbConnection connection, string order, string serverId)
    {
        using var command = connection.CreateCommand();
        command.CommandText = $"SELECT sequence_number, persistence_id, deleted, identifier, manifest, message FROM journal {order}";
        var id = command.CreateParameter();
        (id.ParameterName, id.Value) = ("@id", serverId);
        command.Parameters.Add(id);
        using var reader = command.ExecuteReader();
        while (reader.Read())
        {
            yield return Read(reader, serverId);
        }
    }

    // A damaged column may have any type.
    private static JournalRow Read(DbDataReader reader, string serverId)
    {
        if (reader.GetValue(0) is not long sequenceNr)
        {
            return new JournalRow(0, null, $"the number of a record is '{reader.GetValue(0)}'");
        }

        if (reader.GetValue(1) as string != serverId)
        {
            return new JournalRow(sequenceNr, null, $"it is a record of '{reader.GetValue(1)}'");
        }

        return reader.GetValue(2) switch
        {
            false or 0L => ReadContent(sequenceNr, reader),
            true or 1L => new JournalRow(sequenceNr, null, null) { IsDeleted = true },
            var other => new JournalRow(sequenceNr, null, $"its column 'deleted' has '{other}'"),
        };
    }

    private static JournalRow ReadContent(long sequenceNr, DbDataReader reader) =>
        (reader.GetValue(3), reader.GetValue(4), reader.GetValue(5)) switch
        {
            (int serializer, string manifest, byte[] message) => JournalRow.Of(sequenceNr, serializer, manifest, message),
            (long serializer, string manifest, byte[] message) => JournalRow.Of(sequenceNr, serializer, manifest, message),
            (var other, string, byte[]) =>
                new JournalRow(sequenceNr, null, $"it was written by serializer {other}, which is not AkkaRaft's"),
            _ => new JournalRow(sequenceNr, null, "its manifest is not text or its message is not binary"),
        };
}
