namespace AkkaRaft.Etcd;

internal static class KeyService
{
    /// <summary>Larger reads run on a copy-on-write view outside the store's lock, so that they do not delay writes.</summary>
    private const int MaxBytesUnderLock = 64 * 1024;
    private const int MaxRevisionsUnderLock = 1000;

    public static async ValueTask<StoreResponse> HandleAsync(EtcdCall call, IMessage request)
    {
        switch (request)
        {
            case PutRequest put:
                var written = await call.WriteAsync(put);
                return written.Body is PutResult result ? written with { Body = new PutResponse { PrevKv = result.Previous } } : written;
            case RangeRequest range:
                return await ReadAsync(call, range, range.Serializable, keys => RangeReader.Validate(range)
                    ?? RangeReader.CheckRevision(keys, range.Revision) ?? (IMessage)RangeReader.Read(keys, range));
            case DeleteRangeRequest delete:
                var deleted = await call.WriteAsync(new TxnRequest { Success = { new RequestOp { RequestDeleteRange = delete } } });
                return deleted with { Body = deleted.As<TxnResponse>().Responses[0].ResponseDeleteRange };
            case TxnRequest txn when Transaction.Validate(txn, call.Options.MaxTxnOperations) is { } error:
                return new StoreResponse(error, 0);
            case TxnRequest txn when Transaction.IsReadOnly(txn):
                var ranges = Transaction.PartsOf(txn).OfType<RangeRequest>().ToList();
                var isSerializable = ranges.Count > 0 && ranges.TrueForAll(range => range.Serializable);
                return await ReadAsync(call, txn, isSerializable, keys => new Transaction(keys, store: null).Run(txn));
            default:
                return await call.WriteAsync(request);
        }
    }

    public static async ValueTask<StoreResponse> ReadAsync(
        EtcdCall call, IMessage request, bool isSerializable, Func<VersionedKeys, IMessage> read)
    {
        var result = await call.Member.ReadAsync<object>(request, call.Token, isSerializable, store =>
            IsSmall(store.Keys, request) ? new StoreResponse(read(store.Keys), store.Keys.Revision) : store.Keys.Capture());
        using var capture = result as VersionedKeys;
        return capture is null ? (StoreResponse)result : new StoreResponse(await Task.Run(() => read(capture)), capture.Revision);
    }

    private static bool IsSmall(VersionedKeys keys, IMessage request)
    {
        var sizeBytes = 0;
        return request switch
        {
            RangeRequest { Revision: > 0 } old => old.RangeEnd.IsEmpty && keys.Revision - old.Revision < MaxRevisionsUnderLock,
            RangeRequest range => range.RangeEnd.IsEmpty
                || keys.In(new(range.Key, range.RangeEnd)).All(record => (sizeBytes += record.Bytes.Length) <= MaxBytesUnderLock),
            _ => false,
        };
    }
}
