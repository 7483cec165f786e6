using System.Text.RegularExpressions;
using Akka.Event;
using AkkaRaft.TestKit;
using AkkaRaft.Tests.Server.Effects;

namespace AkkaRaft.Tests.TestKit;

/// <summary>The trace and the log say what the application has done.</summary>
public sealed partial class StoryTests() : RaftTestKit(stateMachine: () => new Agenda())
{
    [Fact]
    public async Task The_view_of_the_application_has_commands_results_events_and_exceptions_once()
    {
        var leader = await AwaitLeader();
        var client = CreateClient();
        await Await(client.ProposeAsync(new Forget("bell")));
        await Await(client.ProposeAsync(new Announce("news")));
        await Await(client.QueryAsync(new AllRings()));
        await Assert.ThrowsAsync<CommandFailedException>(() => Await(client.ProposeAsync(new Stumble())));
        await AwaitConvergence();

        var story = Network.Trace.ToText(view: TraceView.Application).Split(Environment.NewLine).Select(line => line[29..]);

        Assert.Equal(
            [
                "starts", "starts", "starts", "Leader in term 1",
                """propose forget {"Name":"bell"} (number 1 of its session)""",
                "applies entry 3: Forget { Name = bell }, returns false",
                "done at entry 3: false",
                """propose announce {"Text":"news"} (number 2 of its session)""",
                "applies entry 4: Announce { Text = news }",
                """publishes event 1: announced {"Text":"news"}""",
                "done at entry 4",
                "query rings {}",
                "done at entry 4: []",
                "propose stumble {} (number 3 of its session)",
                "fails at entry 5: Stumble { }, throws OverflowException: Too much: 7.",
                "rejected: CommandFailed: System.OverflowException: Too much: 7.",
            ],
            story);
        Assert.DoesNotContain("AppendEntries", Network.Trace.ToMermaid(view: TraceView.Application));
        Assert.Equal(1, Failure().Count(Network.Trace.ToString()));
        Assert.Contains($"{leader}", Network.Trace.ToText(view: TraceView.Application));
    }

    [Fact]
    public async Task The_command_of_a_timer_has_its_name()
    {
        await Await(CreateClient().ProposeAsync(new Remind("bell", TimeSpan.FromSeconds(1))));

        await Advance(TimeSpan.FromSeconds(2));

        Assert.Contains("(timer 'bell'): Ring { Name = bell }", Network.Trace.ToText(view: TraceView.Application));
    }

    [Fact]
    public void The_report_has_the_last_ten_warnings()
    {
        for (var number = 0; number <= 10; number++)
        {
            Log.Warning("warning {0}.", number);
        }

        Assert.Contains("warning 1.", Report());
        Assert.DoesNotContain("warning 0.", Report());
    }

    [GeneratedRegex("fails at entry 5")]
    private static partial Regex Failure();
}
