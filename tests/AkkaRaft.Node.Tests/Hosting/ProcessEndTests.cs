using AkkaRaft.Node.Hosting;

namespace AkkaRaft.Node.Tests.Hosting;

public sealed class ProcessEndTests
{
    [Theory]
    [InlineData(0, "node1 is Leader", "has shut down")]
    [InlineData(1, "akkaraft: 127.0.0.1:4051 is in use", "has exited with code 1: 127.0.0.1:4051 is in use")]
    [InlineData(3, "   at Program.Main()", "has exited with code 3")]
    [InlineData(4, "Unhandled exception. It broke", "has exited with code 4: Unhandled exception. It broke")]
    public void Only_an_error_is_the_reason_for_an_exit(int exitCode, string line, string expected) =>
        Assert.Equal(expected, $"{new ProcessEnd(exitCode, ProcessEnd.ErrorIn(line))}");

    [Fact]
    public void A_signal_is_named_where_there_are_signals() =>
        Assert.Equal(OperatingSystem.IsWindows() ? "has exited with code 137" : "was ended by SIGKILL", $"{new ProcessEnd(137, null)}");
}
