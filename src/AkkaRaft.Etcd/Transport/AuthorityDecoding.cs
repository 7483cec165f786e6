using System.Text;

namespace AkkaRaft.Etcd.Transport;

/// <summary>
/// Strips the scheme from <c>:authority</c> before Kestrel validates the header. Version 3.4 of etcd's Go client sends a whole URL
/// there for maintenance calls, which would make Kestrel reset the stream.
/// </summary>
internal sealed class AuthorityDecoding : Encoding
{
    public override int GetCharCount(byte[] bytes, int index, int count) => HostOf(bytes.AsSpan(index, count)).Length;

    public override int GetChars(byte[] bytes, int byteIndex, int byteCount, char[] chars, int charIndex) =>
        Latin1.GetChars(HostOf(bytes.AsSpan(byteIndex, byteCount)), chars.AsSpan(charIndex));

    public override int GetMaxCharCount(int byteCount) => byteCount;

    public override int GetByteCount(char[] chars, int index, int count) => count;

    public override int GetBytes(char[] chars, int charIndex, int charCount, byte[] bytes, int byteIndex) =>
        Latin1.GetBytes(chars, charIndex, charCount, bytes, byteIndex);

    public override int GetMaxByteCount(int charCount) => charCount;

    private static ReadOnlySpan<byte> HostOf(ReadOnlySpan<byte> url) =>
        url.StartsWith("http://"u8) || url.StartsWith("https://"u8) ? url[(url.IndexOf((byte)':') + 1)..].Trim((byte)'/') : url;
}
