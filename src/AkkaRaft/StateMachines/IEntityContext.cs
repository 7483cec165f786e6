namespace AkkaRaft.StateMachines;

/// <summary>The context of a state machine that runs as an entity.</summary>
internal interface IEntityContext
{
    /// <summary>The entity whose code is running.</summary>
    string Entity { get; }

    /// <summary>Deletes the running entity, unless its code throws.</summary>
    /// <exception cref="InvalidOperationException">The code is a query.</exception>
    void Delete();
}
