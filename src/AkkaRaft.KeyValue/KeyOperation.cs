using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.KeyValue.Wire;
using AkkaRaft.Wire;
using Google.Protobuf;

namespace AkkaRaft.KeyValue;

/// <summary>
/// A step of a transaction. One branch may set a key only once, and may not both set and delete it. An operation that is proposed by itself
/// runs as a transaction with one step, and without a login.
/// </summary>
/// <remarks>As in etcd, an empty end selects one key, and the end <c>"\0"</c> means that the range has no upper bound.</remarks>
[RequiresSerializer(KeyValueConfiguration.Advice)]
public sealed class KeyOperation : IReturns<TransactionResult>, IKeyValueMessage, IResultSelector
{
    private KeyOperation(RequestOp message) => Message = message;

    internal RequestOp Message { get; }

    string IResultSelector.ResultKind => StoreResults.Transaction;

    /// <summary>Reads one key, or the range from <paramref name="key"/> to <paramref name="end"/> (exclusive).</summary>
    public static KeyOperation Get(ValueBytes key, ValueBytes? end = null) =>
        new(new() { RequestRange = new() { Key = key.ToByteString(), RangeEnd = end?.ToByteString() ?? ByteString.Empty } });

    /// <summary>Sets a key and attaches it to <paramref name="lease"/>. A lease of 0 detaches the key.</summary>
    public static KeyOperation Set(ValueBytes key, ValueBytes value, long lease = 0) =>
        new(new() { RequestPut = new() { Key = key.ToByteString(), Value = value.ToByteString(), Lease = lease } });

    /// <summary>Deletes one key, or the range from <paramref name="key"/> to <paramref name="end"/> (exclusive).</summary>
    public static KeyOperation Delete(ValueBytes key, ValueBytes? end = null) =>
        new(new() { RequestDeleteRange = new() { Key = key.ToByteString(), RangeEnd = end?.ToByteString() ?? ByteString.Empty } });

    /// <summary>A nested transaction. Its conditions see the store as it was before the outermost transaction.</summary>
    public static KeyOperation If(
        IEnumerable<KeyCondition> conditions, IEnumerable<KeyOperation> then, IEnumerable<KeyOperation>? otherwise = null)
    {
        var txn = new TxnRequest
        {
            Compare = { conditions.Select(condition => condition.Message) },
            Success = { then.Select(step => step.Message) },
            Failure = { (otherwise ?? []).Select(step => step.Message) },
        };
        return new KeyOperation(new RequestOp { RequestTxn = txn });
    }

    /// <summary>If the condition holds, sets the key; a null value deletes it. Otherwise reads the key.</summary>
    internal static KeyOperation WriteIf(KeyCondition condition, ValueBytes key, ValueBytes? value, long lease)
    {
        var write = value is null ? Delete(key) : Set(key, value, lease);
        return If([condition], [write], [Get(key)]);
    }

    /// <summary>The transaction that consists of this operation alone.</summary>
    internal TxnRequest ToTransaction() => Message.RequestTxn ?? new TxnRequest { Success = { Message } };
}
