using System.Runtime.Serialization;

namespace AkkaRaft.Persistence;

/// <summary>
/// A write does not continue the history of its persistence id, and was not stored. Usually another actor with the same id has written
/// first. Akka passes this exception to <c>OnPersistFailure</c> and stops the actor. It has the current state once it is started again.
/// </summary>
public sealed class WriteConflictException : RaftException
{
    internal WriteConflictException(Proto.Write write, Proto.History history)
        : base(Describe(write, history))
    {
        PersistenceId = write.PersistenceId;
        SequenceNr = write.First;
        HighestSequenceNr = history.Highest;
    }

    private WriteConflictException(SerializationInfo info, StreamingContext context)
        : base(info, context)
    {
    }

    /// <summary>The id of the actor that has written.</summary>
    public string PersistenceId { get; } = "";

    /// <summary>The first number of the write.</summary>
    public long SequenceNr { get; }

    /// <summary>The highest number that the store has for the id.</summary>
    public long HighestSequenceNr { get; }

    private static string Describe(Proto.Write write, Proto.History history)
    {
        var stored = history.LastWriter.Length > 0 ? $"{history.Highest}, from the writer {history.LastWriter}" : $"{history.Highest}";
        var cause = write.First <= history.Highest
            ? "Another actor has the same persistence id, or a write from before the last recovery has committed late."
                + " Start the actor again, and make sure that only one runs."
            : "The store has lost events that the actor knows, probably because it was restored. Start the actor again."
                + $" If its snapshots are in another store, first delete those above number {history.Highest} there.";
        return $"The writer {write.Writer} cannot store number {write.First} of '{write.PersistenceId}', because the highest number is"
            + $" {stored}. {cause}";
    }
}
