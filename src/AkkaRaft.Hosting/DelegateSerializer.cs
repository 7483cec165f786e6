using Akka.Actor;
using Akka.Serialization;

namespace AkkaRaft.Hosting;

/// <summary>An Akka serializer made of the two functions that were passed to <c>WithRaftSerializer</c>.</summary>
internal sealed class DelegateSerializer<T>(ExtendedActorSystem system, int id, Func<T, byte[]> write, Func<byte[], T> read)
    : SerializerWithStringManifest(system)
    where T : notnull
{
    public override int Identifier => id;

    // The user's functions handle all subtypes themselves, so one short manifest is enough. The log stores it: do not change it.
    public override string Manifest(object value) => "v";

    public override byte[] ToBinary(object value) => write((T)value);

    public override object FromBinary(byte[] bytes, string manifest) => read(bytes);
}
