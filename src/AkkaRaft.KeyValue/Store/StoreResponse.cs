using AkkaRaft.KeyValue.Proto;
using Google.Protobuf;

namespace AkkaRaft.KeyValue.Store;

/// <summary>A result with the store's current revision. <c>TokenIsOld</c> tells the client to renew its token.</summary>
internal sealed record StoreResponse(IMessage Body, long Revision, bool TokenIsOld = false) : IKeyValueMessage
{
    public bool Is(StoreError error) => error.Equals(Body);

    public StoreResponse OrThrow() => Body is StoreError error ? throw new KeyValueRefusedException(error) : this;

    public T As<T>() => (T)OrThrow().Body;
}
