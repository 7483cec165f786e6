namespace AkkaRaft.KeyValue.Store;

internal sealed class KeyItem(ValueBytes value, long createRevision, long modRevision, long version, long lease)
{
    private UInt128 _hash;
    private bool _isHashed;

    public ValueBytes Value => value;

    public long CreateRevision => createRevision;

    public long ModRevision => modRevision;

    public long Version => version;

    public long Lease => lease;

    /// <summary>Cached, so an item must always be hashed with the same key.</summary>
    public UInt128 HashWith(string key)
    {
        if (!_isHashed)
        {
            _hash = new StateHash().Add(key).Add(value).Add(createRevision).Add(modRevision).Add(version).Add(lease).Result;
            _isHashed = true;
        }

        return _hash;
    }

    public KeyEntry EntryOf(string key) => new(key, value, modRevision, createRevision, version, lease);
}
