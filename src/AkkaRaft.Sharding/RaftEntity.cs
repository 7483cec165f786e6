using AkkaRaft.Sharding.Entities;
using AkkaRaft.StateMachines;

namespace AkkaRaft.Sharding;

/// <summary>Runs the class of a region's entities in the TestKit.</summary>
public static class RaftEntity
{
    /// <summary>
    /// Returns a state machine that is a whole group of entities. Use it as
    /// <c>RaftTestKit(stateMachine: () => RaftEntity.ForSpec(new Account()))</c>, and reach them through
    /// <see cref="RaftRegion.ForSpec{TEntity}"/>.
    /// </summary>
    /// <param name="entity">A new instance of the entities' class.</param>
    public static IStateMachine ForSpec<TState, TCommand, TQuery>(StateMachine<TState, TCommand, TQuery> entity) =>
        GroupOf(entity, onlyEntity: null);

    /// <summary>
    /// Returns a state machine that is one entity, created and deleted as in a region. Its commands, queries and events need no id. Use it
    /// as <c>RaftTestKit(stateMachine: () => RaftEntity.ForSpec("ann", new Account()))</c>.
    /// </summary>
    /// <param name="entityId">The value of <c>EntityId</c>.</param>
    /// <param name="entity">A new instance of the entity's class.</param>
    public static IStateMachine ForSpec<TState, TCommand, TQuery>(string entityId, StateMachine<TState, TCommand, TQuery> entity)
    {
        ArgumentException.ThrowIfNullOrEmpty(entityId);
        return GroupOf(entity, entityId);
    }

    private static EntityGroup GroupOf(IHasVersions entity, string? onlyEntity)
    {
        ArgumentNullException.ThrowIfNull(entity);
        return new EntityGroup(entity, () => entity, new RaftRegionOptions().MaxEntityCopyBytes, onlyEntity);
    }
}
