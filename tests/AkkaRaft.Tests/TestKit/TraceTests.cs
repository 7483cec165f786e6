using AkkaRaft.Core.Messages;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.TestKit;

/// <summary>A failure shows what has happened.</summary>
public sealed class TraceTests() : RaftTestKit(seed: 5, config: "akka.test.single-expect-default = 20ms")
{
    [Fact]
    public async Task A_failed_wait_shows_drops_timeouts_roles_and_the_seed_as_text_and_as_a_diagram()
    {
        var old = await AwaitLeader();
        Network.Drop<AppendEntries>(from: old);
        var next = await AwaitLeader(except: old);

        var failure = await Assert.ThrowsAsync<RaftTestException>(() => Await(() => false, "nothing", TimeSpan.FromSeconds(10)));

        Assert.Matches($@"\d\.\d{{3}}  {old} -x {next} +heartbeat \(term 1\), dropped \d+ times", failure.Message);
        Assert.Matches($@"{next} +election timeout", failure.Message);
        Assert.Matches($@"{next} +Leader in term 2", failure.Message);
        Assert.Contains($"sequenceDiagram{Environment.NewLine}    participant node1", failure.Message);
        Assert.Contains($"    {old}--x{next}: ", failure.Message);
        Assert.Matches($@"    {next}->>{old}: [\d.]+ RequestVote \(term 2\)", failure.Message);
        Assert.EndsWith("The seed is 5. To repeat this run: run the test again.", failure.Message);
    }

    [Fact]
    public async Task The_trace_shows_commits_and_overwritten_entries_but_not_in_the_applications_view()
    {
        var old = await AwaitLeader();
        await AwaitConvergence();
        Network.Isolate(old);
        Propose(old, "lost");
        var next = await AwaitLeader(except: old);
        Network.Heal();
        await AwaitConvergence();

        Assert.Matches($"{next} +commits entry 2: stored on a majority", Network.Trace.ToText());
        Assert.Matches($@"Note over {old}: [\d.]+ truncates entry 2 \(term 1\): {next}'s entry 2 \(term 2\)", Network.Trace.ToMermaid());
        Assert.DoesNotMatch("commits|truncates|grants", Network.Trace.ToText(view: TraceView.Application));
    }

    [Fact]
    public async Task A_command_is_shortened_and_cannot_break_the_diagram()
    {
        await AwaitAnswer(Propose(await AwaitLeader(), $"a;b\n#<c>{new string('x', 1000)}"));

        var lines = Network.Trace.ToMermaid().Split(Environment.NewLine);

        Assert.Contains(lines, line => line.StartsWith("    client1->>") && line.Contains(@"propose a#59;b\n#35;#60;c#62;xxx"));
        Assert.All(lines, line => Assert.InRange(line.Length, 1, 320));
    }

    [Fact]
    public void The_trace_keeps_only_its_last_events()
    {
        for (var number = 0; number <= 100_000; number++)
        {
            Network.Trace.Tell("node1", $"note {number}");
        }

        var lines = Network.Trace.ToString().Split(Environment.NewLine);

        Assert.Equal(100_000, lines.Length);
        Assert.EndsWith(" note 1", lines[0]);
    }
}
