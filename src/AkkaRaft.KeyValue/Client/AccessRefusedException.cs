using AkkaRaft.KeyValue.Proto;

namespace AkkaRaft.KeyValue.Client;

/// <summary><see cref="LocalClient"/> refused a token before the request reached the store.</summary>
internal sealed class AccessRefusedException(StoreError error) : Exception(error.Text)
{
    public StoreError Error => error;
}
