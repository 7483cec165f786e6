using AkkaRaft.Node.Terminal;

namespace AkkaRaft.Node.Tests.Commands;

/// <summary>Signals that end a command.</summary>
public sealed class InterruptsTests
{
    [Fact]
    public void A_second_signal_that_arrives_while_the_command_ends_is_ignored()
    {
        var interrupts = new Interrupts();
        interrupts.Cancel();
        interrupts.Dispose();

        Assert.Null(Record.Exception(interrupts.Cancel));
    }
}
