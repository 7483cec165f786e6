using AkkaRaft.KeyValue;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.Node.Commands;

namespace AkkaRaft.EndToEnd.KeyValue;

/// <summary>Values are bytes, and need not be text.</summary>
public sealed class ValueBytesSpec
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

    [Fact]
    public void An_argument_in_which_bytes_were_replaced_is_refused()
    {
        byte[] raw = [.. "akkaraft\0bad "u8, 0xff, 0];
        Assert.Null(RawArguments.WhyNotText(["plain", "\u00e4\ud83d\ude00", ""], () => raw, isUtf16: false));
        Assert.Contains("Argument 1", RawArguments.WhyNotText(["half \ud83d"], () => raw, isUtf16: true));
        Assert.Contains("Argument 2", RawArguments.WhyNotText(["set", "bad \ufffd"], () => raw, isUtf16: false));
    }

    [Fact]
    public void The_replacement_character_itself_may_be_an_argument()
    {
        Assert.Null(RawArguments.WhyNotText(["\ufffd"], () => "akkaraft\0\ufffd\0"u8.ToArray(), isUtf16: false));
        Assert.Null(RawArguments.WhyNotText(["\ufffd"], () => null, isUtf16: true));
        Assert.Contains("Argument 2", RawArguments.WhyNotText(["set", "\ufffd"], () => null, isUtf16: false));
    }
}
