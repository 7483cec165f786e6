using System.Runtime.Serialization;
using AkkaRaft.Core.Log;
using AkkaRaft.Wire;
using AkkaRaft.Wire.Json;

namespace AkkaRaft.Sharding.Hosting;

/// <summary>The base types of an entity's commands and queries. Both are <see cref="object"/> if a proxy does not know the class.</summary>
internal sealed record EntityTypes(Type Commands, Type Queries)
{
    public static EntityTypes Of(Type entity)
    {
        var typed = entity.GetInterfaces()
            .FirstOrDefault(each => each.IsGenericType && each.GetGenericTypeDefinition() == typeof(IStateMachine<,>));
        return typed?.GenericTypeArguments is [var commands, var queries] ? new(commands, queries) : new(typeof(object), typeof(object));
    }

    public bool IsQuery(object message) => Queries != typeof(object) && Queries.IsInstanceOfType(message);

    /// <summary>Reads a typed command or query from another process.</summary>
    /// <exception cref="SerializationException">It is none of the entity's, or is malformed.</exception>
    public object Read(Command typed)
    {
        var name = typed.Manifest;
        if ((TypeSet.Of(Commands).ByName.GetValueOrDefault(name) ?? TypeSet.Of(Queries).ByName.GetValueOrDefault(name)) is { } type)
        {
            return PayloadCodec.Read(typed, type, RaftJson.Commands);
        }

        throw new SerializationException(Commands == typeof(object)
            ? $"'{name}' cannot be read here, because this host does not know the entity's commands. Send it to a node of the region."
            : $"'{name}' is not a command or query of this region. It has {TypeSet.Of(Commands)}, and {TypeSet.Of(Queries)}.");
    }
}
