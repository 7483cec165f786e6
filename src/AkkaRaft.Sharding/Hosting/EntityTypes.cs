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
}
