using System.IO.Hashing;

namespace AkkaRaft.FileSystem;

/// <summary>The checksum of a whole file of a snapshot: XXH128, in lowercase hexadecimal.</summary>
/// <remarks>
/// It guards against damage, not against an attacker. On a processor without instructions for SHA-256, that hash would take a tenth of a
/// busy server's time. Backups still have a SHA-256, because people and etcdctl check it.
/// </remarks>
internal sealed class FileChecksum : ForwardStream
{
    public const int SizeBytes = 16;

    private readonly XxHash128 _hash = new();

    /// <summary>The checksum of all that has been written.</summary>
    public string Value => Convert.ToHexStringLower(_hash.GetCurrentHash());

    public static string Of(Stream file)
    {
        using var checksum = new FileChecksum();
        file.CopyTo(checksum);
        return checksum.Value;
    }

    public override void Write(ReadOnlySpan<byte> buffer) => _hash.Append(buffer);
}
