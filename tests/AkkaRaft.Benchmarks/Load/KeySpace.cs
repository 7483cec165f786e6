using System.Buffers.Binary;

namespace AkkaRaft.Benchmarks.Load;

/// <summary>
/// The keys, and what is known of them. A value begins with its key's number, and the rest is random. A read that begins after a write was
/// acknowledged must not return an older revision.
/// </summary>
/// <param name="count">How many keys there are.</param>
/// <param name="valueBytes">How many bytes a value has.</param>
internal sealed class KeySpace(int count, int valueBytes)
{
    /// <summary>The smallest value, which holds the key's number.</summary>
    public const int LeastValueBytes = sizeof(int);

    private readonly string[] _keys = [.. Enumerable.Range(0, count).Select(key => $"key-{key:d8}")];
    private readonly long[] _acknowledged = new long[count];

    /// <summary>How many keys there are.</summary>
    public int Count => count;

    /// <summary>Sets a key to a fresh value.</summary>
    public async Task SetAsync(IStoreClient client, int key, Random random, CancellationToken cancellation)
    {
        var value = new byte[valueBytes];
        random.NextBytes(value);
        BinaryPrimitives.WriteInt32LittleEndian(value, key);
        var revision = await client.SetAsync(_keys[key], value, cancellation);
        for (var known = Interlocked.Read(ref _acknowledged[key]); revision > known; known = Interlocked.Read(ref _acknowledged[key]))
        {
            Interlocked.CompareExchange(ref _acknowledged[key], revision, known);
        }
    }

    /// <summary>Reads a key, and checks what is read.</summary>
    /// <exception cref="WrongValueException">The value was never written, or is older than an acknowledged write.</exception>
    public async Task GetAsync(IStoreClient client, int key, CancellationToken cancellation)
    {
        var acknowledged = Interlocked.Read(ref _acknowledged[key]);
        if (await client.GetAsync(_keys[key], cancellation) is not { } read)
        {
            throw new WrongValueException($"{_keys[key]} does not exist, and was written at revision {acknowledged}.");
        }

        if (read.Revision < acknowledged)
        {
            throw new WrongValueException($"{_keys[key]} was read at revision {read.Revision}; {acknowledged} was acknowledged before.");
        }

        if (read.Value.Length != valueBytes || BinaryPrimitives.ReadInt32LittleEndian(read.Value.Span) != key)
        {
            throw new WrongValueException($"{_keys[key]} has a value of {read.Value.Length} bytes that was never written to it.");
        }
    }
}
