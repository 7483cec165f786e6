namespace AkkaRaft.KeyValue.Messages;

internal interface IKeyValueMessage;

internal sealed record SetKey(string Key, ValueBytes Value, long Lease = 0) : IKeyValueMessage;

internal sealed record DeleteKey(string Key) : IKeyValueMessage;

/// <summary>Compares the revision if given, otherwise the value; 0 and null mean absent. A null <c>Value</c> deletes the key.</summary>
internal sealed record CompareAndSetKey(
    string Key, ValueBytes? Expected, ValueBytes? Value, long? ExpectedRevision = null, long Lease = 0)
    : IKeyValueMessage;

internal sealed record GetKey(string Key) : IKeyValueMessage;

internal sealed record ListKeys(string After, int Limit, string Prefix = "") : IKeyValueMessage;

internal sealed record KeyRead(bool Found, ValueBytes Value, long Revision, long CreateRevision = 0, long Version = 0, long Lease = 0)
    : IKeyValueMessage;
