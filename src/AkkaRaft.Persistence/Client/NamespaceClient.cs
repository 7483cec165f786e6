namespace AkkaRaft.Persistence.Client;

/// <summary>What the journal, the snapshot store and the queries of one namespace share.</summary>
internal sealed class NamespaceClient(StoreClient store, StoreClient queries)
{
    public StoreClient Store { get; } = store;

    /// <summary>The read journal's own client. Under overload, the recoveries of actors then do not wait for its queries.</summary>
    public StoreClient Queries { get; } = queries;

    public WriteBatcher Writes { get; } = new(store);
}
