using AkkaRaft.Etcd.Proto;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;

namespace AkkaRaft.Etcd.Services;

/// <summary>
/// etcd's service <c>KV</c>. Most calls come here, and each async method allocates. So a call has two steps that are not async: one starts
/// the store's request, and the other makes the response from its result.
/// </summary>
internal static class KeyService
{
    public static ValueTask<StoreResponse> RangeAsync(EtcdCall call, RangeRequest range) => call.Store.RangeAsync(range, call.Caller);

    public static RangeResponse ToRangeResponse(EtcdCall call, StoreResponse read)
    {
        var response = read.As<RangeResponse>();
        response.Header = call.Header(read.Revision);
        return response;
    }

    public static async Task RangeStreamAsync(EtcdCall call, RangeRequest range, Send<RangeStreamResponse> send)
    {
        await foreach (var part in call.Store.RangeInPartsAsync(range, call.Caller with { Cancellation = call.Ended, Room = call.Room }))
        {
            call.Ended.ThrowIfCancellationRequested();
            if (part.Header is { } last)
            {
                part.Header = call.Header(last.Revision);
            }

            await send(new RangeStreamResponse { RangeResponse = part });
        }
    }

    public static ValueTask<StoreResponse> PutAsync(EtcdCall call, PutRequest put) => call.WriteAsync(put);

    public static PutResponse ToPutResponse(EtcdCall call, StoreResponse written) =>
        new() { PrevKv = written.As<PutResult>().Previous, Header = call.Header(written.Revision) };

    /// <summary>Deletes a range of keys in a transaction, because the store deletes keys only in transactions.</summary>
    public static ValueTask<StoreResponse> DeleteAsync(EtcdCall call, DeleteRangeRequest delete) =>
        call.WriteAsync(new TxnRequest { Success = { new RequestOp { RequestDeleteRange = delete } } });

    public static DeleteRangeResponse ToDeleteResponse(EtcdCall call, StoreResponse written)
    {
        var response = written.As<TxnResponse>().Responses[0].ResponseDeleteRange;
        response.Header = call.Header(written.Revision);
        return response;
    }

    public static ValueTask<StoreResponse> TxnAsync(EtcdCall call, TxnRequest txn)
    {
        if (RequestRules.Validate(txn, call.Options.MaxTxnOperations) is { } error)
        {
            throw EtcdErrors.Of(error);
        }

        return RequestRules.IsReadOnly(txn) ? call.Store.ReadTransactionAsync(txn, call.Caller) : call.WriteAsync(txn);
    }

    public static TxnResponse ToTxnResponse(EtcdCall call, StoreResponse result)
    {
        var response = result.As<TxnResponse>();
        response.Header = call.Header(result.Revision);
        return response;
    }

    public static async ValueTask<CompactionResponse> CompactAsync(EtcdCall call, CompactionRequest compaction) =>
        new() { Header = await call.CommitAsync(compaction) };
}
