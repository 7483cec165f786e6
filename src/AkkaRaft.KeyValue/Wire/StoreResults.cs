using System.Runtime.Serialization;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.Wire;

namespace AkkaRaft.KeyValue.Wire;

/// <summary>Converts the store's responses to the public results. The constants are the kinds of <see cref="IResultSelector"/>.</summary>
internal static class StoreResults
{
    public const string Set = "set";
    public const string Get = "get";
    public const string Delete = "delete";
    public const string Compare = "compare";
    public const string Page = "page";
    public const string Transaction = "transaction";

    public static object Of(StoreResponse response, string kind)
    {
        if (response.Body is StoreError error)
        {
            return new RefusedResult(new KeyValueRefusedException(error));
        }

        return kind switch
        {
            Set => OfSet(response),
            Get => OfGet(response),
            Delete => OfDelete(response),
            Compare => OfCompare(response),
            Page => OfPage(response),
            Transaction => OfTransaction(response),
            _ => throw new SerializationException($"The key-value store has no result of the kind '{kind}'."),
        };
    }

    public static KeyWritten OfSet(StoreResponse response) => new(response.Revision, response.As<PutResult>().Existed);

    public static KeyRead OfGet(StoreResponse response)
    {
        var entry = response.As<RangeResponse>().Kvs.Select(KeyEntry.Of).SingleOrDefault();
        return new KeyRead(response.Revision, entry);
    }

    public static KeyWritten OfDelete(StoreResponse response) => new(response.Revision, OfTransaction(response).Results[0].Deleted > 0);

    public static KeyCompared OfCompare(StoreResponse response)
    {
        var result = OfTransaction(response);
        return new KeyCompared(result.Revision, result.Succeeded, result.Results[0].Entries.SingleOrDefault());
    }

    public static KeysListed OfPage(StoreResponse response)
    {
        // Only a page of an earlier revision has a header.
        var page = response.As<RangeResponse>();
        return new KeysListed([.. page.Kvs.Select(KeyEntry.Of)], page.More, page.Header?.Revision ?? response.Revision);
    }

    public static TransactionResult OfTransaction(StoreResponse response) =>
        TransactionResult.Of(response.As<TxnResponse>(), response.Revision);
}
