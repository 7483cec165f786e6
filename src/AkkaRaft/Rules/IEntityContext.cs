namespace AkkaRaft.Rules;

/// <summary>The context of a state machine that runs as an entity.</summary>
internal interface IEntityContext
{
    /// <summary>The entity whose code is running.</summary>
    string Entity { get; }

    /// <summary>Deletes that entity if its code returns.</summary>
    /// <exception cref="InvalidOperationException">The code is a query.</exception>
    void Delete();
}
