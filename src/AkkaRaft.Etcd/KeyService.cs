namespace AkkaRaft.Etcd;

internal static class KeyService
{
    /// <summary>Larger reads run on a copy-on-write view outside the store's lock, so that they do not delay writes.</summary>
    private const int MaxBytesUnderLock = 64 * 1024;
    private const int MaxRevisionsUnderLock = 1000;

    // Most calls are puts and reads of one key. They go straight to the member, because each async method in between allocates.
    public static ValueTask<StoreResponse> HandleAsync(EtcdCall call, IMessage request) => request switch
    {
        RangeRequest { RangeEnd.IsEmpty: true, Revision: <= 0 } one => call.Member.ReadAsync(
            one, call.Token, one.Serializable, store => new StoreResponse(Read(store.Keys, one), store.Keys.Revision)),
        RangeRequest range => ReadAsync(call, range, range.Serializable, keys => Read(keys, range)),
        DeleteRangeRequest delete => DeleteAsync(call, delete),
        TxnRequest txn when Transaction.Validate(txn, call.Options.MaxTxnOperations) is { } error => new(new StoreResponse(error, 0)),
        TxnRequest txn when Transaction.IsReadOnly(txn) =>
            ReadAsync(call, txn, IsSerializable(txn), keys => new Transaction(keys, store: null).Run(txn)),
        _ => call.WriteAsync(request),
    };

    public static async ValueTask<StoreResponse> ReadAsync(
        EtcdCall call, IMessage request, bool isSerializable, Func<VersionedKeys, IMessage> read)
    {
        var result = await call.Member.ReadAsync<object>(request, call.Token, isSerializable, store =>
            IsSmall(store.Keys, request) ? new StoreResponse(read(store.Keys), store.Keys.Revision) : store.Keys.Capture());
        using var capture = result as VersionedKeys;
        return capture is null ? (StoreResponse)result : new StoreResponse(await Task.Run(() => read(capture)), capture.Revision);
    }

    private static async ValueTask<StoreResponse> DeleteAsync(EtcdCall call, DeleteRangeRequest delete)
    {
        var deleted = await call.WriteAsync(new TxnRequest { Success = { new RequestOp { RequestDeleteRange = delete } } });
        return deleted with { Body = deleted.As<TxnResponse>().Responses[0].ResponseDeleteRange };
    }

    private static IMessage Read(VersionedKeys keys, RangeRequest range) =>
        RangeReader.Validate(range) ?? RangeReader.CheckRevision(keys, range.Revision) ?? (IMessage)RangeReader.Read(keys, range);

    private static bool IsSerializable(TxnRequest txn) =>
        Transaction.PartsOf(txn).OfType<RangeRequest>().Select(range => range.Serializable).Distinct().SequenceEqual([true]);

    private static bool IsSmall(VersionedKeys keys, IMessage request)
    {
        var sizeBytes = 0;
        return request switch
        {
            RangeRequest { Revision: > 0 } old => old.RangeEnd.IsEmpty && keys.Revision - old.Revision < MaxRevisionsUnderLock,
            RangeRequest range =>
                keys.In(new(range.Key, range.RangeEnd)).All(record => (sizeBytes += record.Bytes.Length) <= MaxBytesUnderLock),
            _ => false,
        };
    }
}
