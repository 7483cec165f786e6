using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Event;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Messages;
using AkkaRaft.Diagnostics;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Diagnostics;

/// <summary>At the level Debug, the log says what the protocol decides, at a limited rate.</summary>
public sealed class DecisionLogTests() : DecisionLogKit("DEBUG")
{
    private static readonly RaftSettings Settings = Wire.StoredValues.Settings with { ServerId = new ServerId("n"), Name = null };

    [Fact]
    public async Task The_log_has_the_votes_rejections_truncations_and_commits_of_a_failover_but_no_command()
    {
        var (old, next) = await OverwriteAsync();

        AssertInOrder(
            $"{next} term 2: asks .* for votes",
            $"node. term 2: grants {next} its vote: ",
            $"{next} term 2: counts .*: 2 of 3 in favor, a majority",
            $"{next} term 2: is Leader",
            $"{next} term 2: commits entry 2: stored on a majority",
            $"node. term 2: rejects {old}'s heartbeat: term 1 is stale",
            $@"{old} term 2: truncates entry 2 \(term 1\)",
            $"{old} term 2: commits entr.*: learned from the leader {next}");
        Assert.DoesNotContain(Lines, line => line.Contains("secret"));
    }

    [Fact]
    public async Task An_idle_cluster_logs_nothing()
    {
        await AwaitAnswer(Propose(await AwaitLeader(), "a"));

        // After a write, the servers compare their states once. That takes entries, whose commits are logged.
        await Advance(TimeSpan.FromSeconds(30));
        Lines.Clear();

        await Advance(TimeSpan.FromSeconds(30));

        Assert.Empty(Lines);
    }

    [Fact]
    public async Task A_server_that_is_cut_off_says_that_it_omits_repeats_and_speaks_again_in_the_next_period()
    {
        var leader = await AwaitLeader();
        await AwaitConvergence();
        await Advance(DecisionLog.Period);
        Network.Isolate(Servers.First(server => server != leader));
        Lines.Clear();

        await Advance(DecisionLog.Period);
        var asked = Lines.Where(line => line.Contains("for pre-votes")).ToList();
        Assert.Equal(DecisionLog.EqualLinesPerPeriod, asked.Count);
        Assert.EndsWith("(repeats are omitted for up to 10 s)", asked[^1]);

        await Advance(DecisionLog.Period);
        Assert.Equal(2 * DecisionLog.EqualLinesPerPeriod, Lines.Count(line => line.Contains("for pre-votes")));
    }

    [Fact]
    public async Task A_busy_leader_joins_commits_into_ranges_and_leaves_no_entry_out()
    {
        var leader = await AwaitLeader();
        for (var i = 0; i < 3 * DecisionLog.CommitsPerSecond; i++)
        {
            await AwaitAnswer(Propose(leader, i));
        }

        await Advance(TimeSpan.FromSeconds(2));

        var single = Enumerable.Range(1, DecisionLog.CommitsPerSecond).Select(index => $"entry {index}");
        var logged = Lines.Select(line => Regex.Match(line, $"^{leader} term 1: commits (.*):")).Where(match => match.Success);
        Assert.Equal([.. single, "entries 11 to 31"], logged.Select(match => match.Groups[1].Value));
    }

    [Fact]
    public async Task Commits_that_are_held_back_are_logged_before_a_crash()
    {
        var leader = await AwaitLeader();
        for (var i = 0; i < DecisionLog.CommitsPerSecond; i++)
        {
            await AwaitAnswer(Propose(leader, i));
        }

        await Crash(leader);

        Assert.Contains($"{leader} term 1: commits entry 11: stored on a majority", Lines);
    }

    [Fact]
    public void The_servers_of_a_system_share_a_limit_and_say_when_they_reach_it()
    {
        DecisionLog[] logs = [NewLog(), NewLog()];

        for (var i = 0; i < DecisionLog.LinesPerPeriod + 5; i++)
        {
            logs[i % 2].Add(Vote($"vote {i}"));
        }

        Assert.Equal(DecisionLog.LinesPerPeriod + 1, Lines.Count);
        Assert.EndsWith("they have reached 10000 lines in 10 s", Lines[^1]);
    }

    [Fact]
    public void The_commits_of_many_groups_share_a_limit_that_hides_no_vote()
    {
        var commit = new CommitAdvanced(new Term(1), new LogIndex(1), new LogIndex(1), "why");
        var logs = Enumerable.Range(0, DecisionLog.CommitsPerPeriod + 1).Select(_ => NewLog()).ToList();

        logs.ForEach(log => log.Add(commit));
        Assert.Equal(DecisionLog.CommitsPerPeriod, Lines.Count);

        logs[^1].Add(Vote("votes"));
        Assert.Equal(["n term 1: commits entry 1: why", "n term 1: votes"], Lines.TakeLast(2));
    }

    [Fact]
    public void A_peers_name_cannot_forge_a_line()
    {
        NewLog().Add(Vote("refuses a\n[INFO] {0}"));

        Assert.Equal(@"n term 1: refuses a\n[INFO] {0}", Assert.Single(Lines));
    }

    [Fact]
    public async Task A_restarted_server_says_why_it_does_not_answer_a_candidate()
    {
        var leader = await AwaitLeader();
        var restarted = Servers.First(server => server != leader);
        await AwaitConvergence();
        await Crash(restarted);
        await Crash(leader);
        Network.Drop<StartAcknowledged>(to: restarted);
        await Restart(restarted);

        await Advance(TimeSpan.FromSeconds(5));

        AssertInOrder($"{restarted} term 1: does not answer node.'s PreVote yet: it first checks that neither has lost data");
    }

    private static Explanation Vote(string text) => new(new Term(1), ExplanationKind.Vote, text);

    private DecisionLog NewLog() => new(new RaftServerLogger(BoundedLog.For(Sys), Settings, LogLevel.InfoLevel), Sys.Scheduler);

    private void AssertInOrder(params string[] patterns) =>
        Assert.Matches(string.Join(@"(.*\n)+?", patterns), string.Join('\n', Lines));
}

public sealed class DecisionsAtInfoTests() : DecisionLogKit("INFO")
{
    [Fact]
    public async Task The_log_has_the_roles_but_no_decisions()
    {
        var (_, next) = await OverwriteAsync();

        Assert.Contains($"{next} term 2: is Leader, leader {next}", Lines);
        Assert.DoesNotContain(Lines, line => Regex.IsMatch(line, ": (asks|grants|counts|rejects|truncates|commits) "));
    }
}

/// <summary>Collects the log instead of printing it.</summary>
public abstract class DecisionLogKit : RaftTestKit
{
    protected DecisionLogKit(string level)
        : base(config: $"akka {{ loglevel = {level}, loggers = [] }}")
    {
        var collector = Props.Create(() => new Collector(Lines)).WithDispatcher(Sys.Settings.LoggersDispatcher);
        Sys.EventStream.Subscribe(Sys.ActorOf(collector), typeof(LogEvent));
    }

    protected List<string> Lines { get; } = [];

    protected async Task<(ServerId Old, ServerId Next)> OverwriteAsync()
    {
        var old = await AwaitLeader();
        await AwaitConvergence();
        Network.Isolate(old);
        Propose(old, "a secret");
        var next = await AwaitLeader(except: old);
        Network.Heal();
        await AwaitConvergence();
        return (old, next);
    }

    private sealed class Collector(List<string> lines) : UntypedActor
    {
        protected override void OnReceive(object message) => lines.Add($"{((LogEvent)message).Message}");
    }
}
