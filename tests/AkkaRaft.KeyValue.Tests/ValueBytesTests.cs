using AkkaRaft.KeyValue.Proto;

namespace AkkaRaft.KeyValue.Tests;

/// <summary>Values are bytes, and need not be text.</summary>
public sealed class ValueBytesTests
{
    private static readonly byte[] NoText = [0xff, 0xfe];

    [Fact]
    public void Binary_values_are_kept_and_never_read_as_text()
    {
        var store = new TestStore();
        store.Set("k", NoText);

        var read = store.Get("k")!;
        Assert.Equal(NoText, read.Value.ToArray());
        Assert.Contains("2 bytes are not valid UTF-8", Assert.Throws<ValueNotTextException>(() => read.Value.Text).Message);
        Assert.False(read.Value.TryGetText(out _));
        Assert.Equal("base64 //4=", read.Value.ToString());
    }

    [Fact]
    public void Values_are_compared_by_their_bytes()
    {
        var store = new TestStore();
        store.Set("k", NoText);

        // As text, both decode to U+FFFD twice.
        ValueBytes similar = new byte[] { 0xfe, 0xff };
        Assert.False(HasValue(similar));
        Assert.False(HasValue("\ufffd\ufffd"));
        Assert.True(HasValue(NoText));
        var other = new TestStore();
        other.Set("k", similar);
        Assert.NotEqual(store.Machine.Digest, other.Machine.Digest);

        bool HasValue(ValueBytes value) =>
            store.Apply(new TxnRequest { Compare = { KeyCondition.Value("k", value).Message } }).As<TxnResponse>().Succeeded;
    }
}
