using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using Google.Protobuf;

namespace AkkaRaft.KeyValue.Tests;

/// <summary>A command or, without one, a time entry.</summary>
internal sealed record StoreStep(IMessage? Command, int Seconds)
{
    public StoreResponse? RunOn(TestStore store) => Run(store.Apply, () => store.AdvanceTime(Seconds));

    public StoreResponse? RunOn(StoreModel model) => Run(model.Apply, () => model.AdvanceTime(Seconds * TimeSpan.TicksPerSecond));

    private StoreResponse? Run(Func<IMessage, StoreResponse> apply, Action advanceTime)
    {
        if (Command is not null)
        {
            return apply(Command);
        }

        advanceTime();
        return null;
    }
}

/// <summary>Generates commands and time steps from a seed. The revisions in them are near the given one.</summary>
/// <param name="seed">The seed.</param>
/// <param name="valueBytes">Values have 0, 1 or 2 times this size.</param>
internal sealed class StoreScript(int seed, int valueBytes = 40)
{
    /// <summary>The first letters of keys. Each operation of a transaction uses a different one, so its writes do not conflict.</summary>
    private const string Letters = "abcdefghij";

    private readonly Random _random = new(seed);
    private long _lastLease;
    private int _seconds;

    public void Run(TestStore store, int steps)
    {
        for (var i = 0; i < steps; i++)
        {
            Next(store.Revision).RunOn(store);
        }
    }

    public StoreStep Next(long revision) => OneIn(10) ? new(null, _seconds += _random.Next(3)) : new(Command(revision), _seconds);

    public IMessage Command(long revision) => _random.Next(100) switch
    {
        0 => new CompactionRequest { Revision = Near(revision) },
        < 7 => new GrantLease { Id = ++_lastLease, TimeToLive = _random.Next(1, 15) * TimeSpan.TicksPerSecond },
        < 11 => new KeepLeaseAlive { Id = Lease() },
        < 13 => new RevokeLease { Id = Lease() },
        < 55 => Txn(revision, new Queue<char>(Letters.OrderBy(_ => _random.Next()))),
        _ => Put(Letter()),
    };

    private bool OneIn(int count) => _random.Next(count) == 0;

    private char Letter() => Letters[_random.Next(Letters.Length)];

    private long Near(long revision) => Math.Max(1, revision + 1 - _random.Next(60));

    private long Lease() => Math.Max(0, _lastLease - _random.Next(5));

    private ByteString Key(char letter) => ByteString.CopyFrom((byte)letter, (byte)(_random.Next(10) * 28));

    private ByteString End(char letter) => OneIn(2) ? ByteString.Empty : Key(letter);

    /// <summary>Often empty or of equal length, because the store then overwrites in place.</summary>
    private ByteString Value() =>
        ByteString.CopyFrom(Enumerable.Repeat((byte)(_random.Next(3) * 127), _random.Next(3) * valueBytes).ToArray());

    private PutRequest Put(char letter) => _random.Next(12) switch
    {
        0 => new() { Key = Key(letter), IgnoreValue = true, Lease = Lease() },
        1 => new() { Key = Key(letter), Value = Value(), IgnoreLease = true },
        _ => new() { Key = Key(letter), Value = Value(), Lease = OneIn(3) ? Lease() : 0, PrevKv = OneIn(2) },
    };

    private TxnRequest Txn(long revision, Queue<char> letters)
    {
        var txn = new TxnRequest { Compare = { Enumerable.Range(0, _random.Next(3)).Select(_ => Condition(revision, Letter())) } };
        for (var left = _random.Next(7); left > 0 && letters.TryDequeue(out var letter); left--)
        {
            (OneIn(2) ? txn.Success : txn.Failure).Add(_random.Next(6) switch
            {
                0 => new RequestOp { RequestTxn = Txn(revision, letters) },
                1 => new RequestOp { RequestDeleteRange = new() { Key = Key(letter), RangeEnd = End(letter), PrevKv = OneIn(2) } },
                2 or 3 => new RequestOp { RequestRange = Read(revision) },
                _ => new RequestOp { RequestPut = Put(letter) },
            });
        }

        return txn;
    }

    private RangeRequest Read(long revision) => new()
    {
        Key = Key(Letter()),
        RangeEnd = OneIn(2) ? TestStore.Bytes("\0") : End(Letter()),
        Revision = OneIn(2) ? Near(revision) : 0,
        Limit = _random.Next(3) * 4,
        MinModRevision = OneIn(4) ? Near(revision) : 0,
    };

    private Compare Condition(long revision, char letter)
    {
        var key = new ValueBytes(Key(letter).Memory);
        var comparison = (KeyComparison)_random.Next(4);
        var condition = _random.Next(5) switch
        {
            0 => KeyCondition.Value(key, Value().Memory, comparison),
            1 => KeyCondition.Version(key, _random.Next(3), comparison),
            2 => KeyCondition.Revision(key, Near(revision), comparison),
            3 => KeyCondition.CreateRevision(key, Near(revision), comparison),
            _ => KeyCondition.Lease(key, Lease(), comparison),
        };
        return new Compare(condition.Message) { RangeEnd = End(letter) };
    }
}
