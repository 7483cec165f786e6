using Akka.Actor;
using Akka.Util;

namespace AkkaRaft.Wire;

/// <summary>
/// A result that Akka's general serializers cannot copy by themselves, because of its lists, its bytes or its computed properties.
/// </summary>
internal interface IPipedResult : ISurrogated
{
    ISurrogate ISurrogated.ToSurrogate(ActorSystem system) => new Surrogate(GetType().TypeQualifiedName(), StoredProperties.Write(this));

    internal sealed record Surrogate(string TypeName, string Properties) : ISurrogate
    {
        public ISurrogated FromSurrogate(ActorSystem system) => StoredProperties.Read<IPipedResult>(TypeName, Properties);
    }
}
