using AkkaRaft.Node.Commands;

namespace AkkaRaft.Node.Tests.Commands;

/// <summary>Arguments that are not text are refused, because .NET has already replaced their bytes.</summary>
public sealed class RawArgumentsTests
{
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
