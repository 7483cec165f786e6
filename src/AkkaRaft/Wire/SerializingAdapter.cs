using Akka.Actor;
using Akka.Persistence.Journal;
using AkkaRaft.Messages;

namespace AkkaRaft.Wire;

/// <summary>
/// Serializes a server's records before Akka.Persistence.Sql does. If that fails, for example for lack of memory, the whole batch fails.
/// The plugin would reject only that record and store the later ones, which leaves a gap in the log.
/// </summary>
internal sealed class SerializingAdapter(ExtendedActorSystem system) : IWriteEventAdapter
{
    private readonly RaftMessageSerializer _serializer = new(system);

    public string Manifest(object evt) => "";

    public object ToJournal(object evt) => new SerializedRecord(_serializer.Manifest(evt), _serializer.ToBinary(evt));
}

/// <summary>
/// A record that is already serialized. <see cref="RaftMessageSerializer"/> passes these values on, so a replay returns the original
/// record.
/// </summary>
internal sealed record SerializedRecord(string Manifest, byte[] Bytes) : IRaftWireMessage;
