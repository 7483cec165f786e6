using System.Collections.Immutable;
using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Util;
using AkkaRaft.Wire;

namespace AkkaRaft.KeyValue;

/// <summary>
/// A command or query of the key-value store. Send it to any node inside <see cref="Raft.Propose"/> or <see cref="Raft.Query"/>, or pass it
/// to a <see cref="RaftClient"/>. The actor system needs <see cref="KeyValueConfiguration.ClientConfig"/> or
/// <see cref="KeyValueConfiguration.DefaultConfig"/>.
/// </summary>
/// <remarks>
/// The store refuses a request if its key is empty, its lease does not exist, its user lacks a permission, or the store is full. Nothing is
/// written then. <see cref="RaftClient"/> throws <see cref="KeyValueRefusedException"/>. An actor receives <see cref="Raft.Rejected"/> or
/// <see cref="Raft.QueryFailed"/>, with that exception as the <c>Cause</c>.
/// </remarks>
[RequiresSerializer(KeyValueConfiguration.Advice)]
public abstract record KeyValueRequest : IKeyValueMessage, IResultSelector, ISurrogated
{
    private protected KeyValueRequest()
    {
    }

    /// <summary>The user to act as, from <see cref="KeyValueClient.LoginAsync"/>. Null is enough while authentication is off.</summary>
    public KeyValueLogin? Login { get; init; }

    string IResultSelector.ResultKind => ResultKind;

    private protected abstract string ResultKind { get; }

    // Only Akka's fallback serializers call this, so the request was sent bare from a system that lacks the store's serializer.
    ISurrogate ISurrogated.ToSurrogate(ActorSystem system) => throw new SerializationException(
        $"Cannot send {GetType().Name}. {KeyValueConfiguration.Advice} Then wrap the message in Raft.Propose or Raft.Query.");

    /// <summary>The message of the store's protocol that this request stands for.</summary>
    internal abstract IMessage ToMessage();

    private protected static ByteString BytesOf(ValueBytes? bytes, string name) =>
        bytes?.ToByteString() ?? throw new ArgumentNullException(name);
}

/// <summary>A command that sets a key.</summary>
/// <param name="Key">The key; not empty.</param>
/// <param name="Value">The value. Key and value together can have up to 1.5 MiB.</param>
public sealed record SetKey(ValueBytes Key, ValueBytes Value) : KeyValueRequest, IReturns<KeyWritten>
{
    /// <summary>The lease that the key is attached to from now on, or 0 for none.</summary>
    public long Lease { get; init; }

    private protected override string ResultKind => StoreResults.Set;

    internal override IMessage ToMessage() =>
        new PutRequest { Key = BytesOf(Key, nameof(Key)), Value = BytesOf(Value, nameof(Value)), Lease = Lease };
}

/// <summary>A query that reads a key.</summary>
/// <param name="Key">The key; not empty.</param>
public sealed record GetKey(ValueBytes Key) : KeyValueRequest, IReturns<KeyRead>
{
    private protected override string ResultKind => StoreResults.Get;

    internal override IMessage ToMessage() => new RangeRequest { Key = BytesOf(Key, nameof(Key)) };
}

/// <summary>A command that deletes a key. It is not an error if the key does not exist.</summary>
/// <param name="Key">The key; not empty.</param>
public sealed record DeleteKey(ValueBytes Key) : KeyValueRequest, IReturns<KeyWritten>
{
    private protected override string ResultKind => StoreResults.Delete;

    internal override IMessage ToMessage() => KeyOperation.Delete(Key).ToTransaction();
}

/// <summary>A command that sets or deletes a key if the key has the expected value.</summary>
/// <param name="Key">The key; not empty.</param>
/// <param name="Expected">The expected value, compared byte by byte, or null if the key must not exist.</param>
/// <param name="Value">The new value, or null to delete the key.</param>
public sealed record CompareAndSetKey(ValueBytes Key, ValueBytes? Expected, ValueBytes? Value) : KeyValueRequest, IReturns<KeyCompared>
{
    /// <summary>The lease that the key is attached to from now on, or 0 for none.</summary>
    public long Lease { get; init; }

    private protected override string ResultKind => StoreResults.Compare;

    internal override IMessage ToMessage()
    {
        var condition = Expected is null ? KeyCondition.Version(Key, 0) : KeyCondition.Value(Key, Expected);
        return KeyOperation.WriteIf(condition, Key, Value, Lease).ToTransaction();
    }
}

/// <summary>A query that reads one page of a range of keys, in byte order. <see cref="Next"/> asks for the following page.</summary>
/// <param name="Start">The first key; empty to start at the beginning.</param>
/// <param name="End">The first key after the range; null for no end. As in etcd, an empty end selects one key.</param>
public sealed record GetRange(ValueBytes Start, ValueBytes? End) : KeyValueRequest, IReturns<KeysListed>
{
    /// <summary>The maximum number of keys; at least 1. A page also ends after 60 KiB, so a shorter page may not be the last.</summary>
    public int Limit { get; init; } = 1_000;

    /// <summary>The revision to read at; 0 for the newest. The store refuses a revision that is compacted or does not exist yet.</summary>
    public long Revision { get; init; }

    private protected override string ResultKind => StoreResults.Page;

    /// <summary>Asks for the first page of the keys with a prefix. An empty prefix selects all keys.</summary>
    public static GetRange OfPrefix(ValueBytes prefix)
    {
        var range = KeyRange.OfPrefix(BytesOf(prefix, nameof(prefix)));
        return new GetRange(ValueBytes.Of(range.Key), ValueBytes.Of(range.End));
    }

    /// <summary>Returns the query for the page after the given one, at the same revision; null if that page was the last.</summary>
    public GetRange? Next(KeysListed page)
    {
        ArgumentNullException.ThrowIfNull(page);
        if (!page.More)
        {
            return null;
        }

        var next = KeyRange.After(page.Items[^1].KeyBytes.ToByteString());
        return this with { Start = ValueBytes.Of(next), Revision = page.Revision };
    }

    internal override IMessage ToMessage()
    {
        var start = BytesOf(Start, nameof(Start));
        return new RangeRequest
        {
            Key = start.IsEmpty ? KeyRange.Zero : start,
            RangeEnd = End?.ToByteString() ?? KeyRange.Zero,
            Limit = Math.Max(1, Limit),
            Revision = Revision,
        };
    }
}

/// <summary>A command that runs <paramref name="Then"/> if all conditions are true, and <see cref="Otherwise"/> if not, atomically.</summary>
/// <param name="Conditions">The conditions; may be empty.</param>
/// <param name="Then">The operations. All their changes share one revision.</param>
public sealed record KeyTransaction(ImmutableList<KeyCondition> Conditions, ImmutableList<KeyOperation> Then)
    : KeyValueRequest, IReturns<TransactionResult>
{
    /// <summary>The operations that run if a condition is false.</summary>
    public ImmutableList<KeyOperation> Otherwise { get; init; } = [];

    private protected override string ResultKind => StoreResults.Transaction;

    internal override IMessage ToMessage() => KeyOperation.If(Conditions, Then, Otherwise).ToTransaction();
}
