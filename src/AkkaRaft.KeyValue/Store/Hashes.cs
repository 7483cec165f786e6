using System.IO.Hashing;
using System.Runtime.InteropServices;

namespace AkkaRaft.KeyValue.Store;

/// <summary>Hashes numbers for the store's digest. Snapshots contain the digest, so the function must not change.</summary>
internal static class Hashes
{
    public static UInt128 Of(params ReadOnlySpan<long> numbers) => XxHash128.HashToUInt128(MemoryMarshal.AsBytes(numbers));
}
