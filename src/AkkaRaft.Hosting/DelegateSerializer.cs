using Akka.Actor;
using Akka.Serialization;

namespace AkkaRaft.Hosting;

internal sealed class DelegateSerializer<T>(ExtendedActorSystem system, int id, Func<T, byte[]> write, Func<byte[], T> read)
    : SerializerWithStringManifest(system)
    where T : notnull
{
    public override int Identifier => id;

    public override string Manifest(object value) => "v";

    public override byte[] ToBinary(object value) => write((T)value);

    public override object FromBinary(byte[] bytes, string manifest) => read(bytes);
}
