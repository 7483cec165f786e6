using System.Buffers;
using System.Text;
using Google.Protobuf;

namespace AkkaRaft.KeyValue.Tests;

/// <summary>Makes keys that count how often they are read, so that a test can measure work without a clock.</summary>
internal sealed class CountedBytes
{
    public long Reads { get; set; }

    public ByteString Of(string text) => UnsafeByteOperations.UnsafeWrap(new Counter(this, Encoding.UTF8.GetBytes(text)).Memory);

    private sealed class Counter(CountedBytes owner, byte[] bytes) : MemoryManager<byte>
    {
        public override Span<byte> GetSpan()
        {
            owner.Reads++;
            return bytes;
        }

        public override MemoryHandle Pin(int elementIndex = 0) => throw new NotSupportedException();

        public override void Unpin()
        {
        }

        protected override void Dispose(bool disposing)
        {
        }
    }
}
