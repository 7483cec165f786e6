using AkkaRaft.Diagnostics;

namespace AkkaRaft.Node.Tests.Commands;

/// <summary>How suggested commands are formatted. AkkaRaft.EndToEnd runs them.</summary>
public sealed class OperatorCommandsTests
{
    private static readonly string Skip = OperatorCommands.At("akka.tcp://app@host:1").ForGroup("orders", 7).Quote("skip 5");

    [Theory]
    [InlineData("akka.tcp://akkaraft@host:1/user/raft", " --contact host:1")]
    [InlineData("akka.tcp://akkaraft@host:1/user/raft-a", " --contact akka.tcp://akkaraft@host:1/user/raft-a")]
    [InlineData("akka.ssl.tcp://akkaraft@host:1/user/raft", " --contact akka.ssl.tcp://akkaraft@host:1/user/raft")]
    [InlineData("akka.tcp://app@host:1/user/raft", " --contact akka.tcp://app@host:1/user/raft")]
    [InlineData("akka.tcp://app@host:1", " --contact app@host:1")]
    [InlineData("akka.ssl.tcp://app@host:1", " --contact akka.ssl.tcp://app@host:1")]
    [InlineData("akka://app/user/raft", "")]
    public void A_contact_needs_no_other_option(string contact, string options) =>
        Assert.Equal($"`akkaraft status{options}`", OperatorCommands.At(contact).Quote("status"));

    [Fact]
    public void No_cut_falls_into_a_command()
    {
        for (var length = 0; length < 600; length++)
        {
            var text = OperatorCommands.Shortened($"it has failed: {new string('x', length)}. Fix it, or run {Skip}", 400);

            Assert.StartsWith("it has failed: ", text);
            Assert.EndsWith(" Fix it, or run `akkaraft skip 5 --region orders --group 7 --contact app@host:1`", text);
            Assert.InRange(text.Length, 0, 404);
        }
    }

    [Fact]
    public void A_text_with_many_commands_keeps_those_that_fit()
    {
        var text = OperatorCommands.Shortened(string.Join("; ", Enumerable.Repeat($"it fails. Run {Skip}", 100)), 400);

        Assert.EndsWith(Skip, text);
        Assert.InRange(text.Length, 300, 450);
    }

    [Fact]
    public void A_text_that_only_looks_like_a_command_is_cut() =>
        Assert.Equal(400, OperatorCommands.Shortened($"`akkaraft {new string('x', 5000)}`", 400).Length);
}
