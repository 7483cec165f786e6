using System.Diagnostics;
using AkkaRaft.Core.Messages;
using AkkaRaft.Testing;
using AkkaRaft.TestKit;
using AkkaRaft.Tests.Server.Effects;

namespace AkkaRaft.Tests.TestKit;

/// <summary>The same seed gives the same run, and different seeds give different runs.</summary>
[Trait("Lane", "ci")]
public sealed class RepeatabilityTests
{
    /// <summary>Names a file, to which the second process writes its trace.</summary>
    private const string TraceVariable = "AKKARAFT_TEST_TRACE";

    [Fact]
    public async Task Drops_a_crash_and_a_snapshot_give_the_same_trace_in_20_runs()
    {
        var first = await Story.TraceAsync(seed: 1);

        Assert.All([", dropped", "crashes", "installs a snapshot", "propose HandlerChange"], part => Assert.Contains(part, first));
        for (var run = 1; run < 20; run++)
        {
            Assert.Equal(first, await Story.TraceAsync(seed: 1));
        }
    }

    [Fact]
    public async Task The_log_level_has_no_effect_on_a_run_but_the_seed_has()
    {
        var trace = await Story.TraceAsync(seed: 2);

        Assert.Equal(trace, await Story.TraceAsync(seed: 2, "akka { loglevel = DEBUG, loggers = [] }"));
        Assert.NotEqual(trace, await Story.TraceAsync(seed: 3));
    }

    [Fact]
    public async Task Measuring_a_disk_does_not_change_the_run_of_a_seed()
    {
        using var folder = new TemporaryFolder();
        var config = $"akka-raft {{ disk-directory = \"\"\"{folder.Path}\"\"\", min-free-disk = 1KiB }}";

        var first = await Story.TraceAsync(seed: 1, config);

        for (var run = 1; run < 4; run++)
        {
            Assert.Equal(first, await Story.TraceAsync(seed: 1, config));
        }
    }

    /// <summary>Another process has other hash codes, and other ids for its actors.</summary>
    [Fact]
    public async Task A_second_process_gives_the_same_trace()
    {
        var trace = await Story.TraceAsync(seed: 1);
        if (Environment.GetEnvironmentVariable(TraceVariable) is { } target)
        {
            await File.WriteAllTextAsync(target, trace);
            return;
        }

        using var folder = new TemporaryFolder();
        var file = Path.Combine(folder.Path, "trace.txt");
        string[] arguments = ["test", GetType().Assembly.Location, "--filter", nameof(A_second_process_gives_the_same_trace)];
        var run = await FinishedProgram.RunAsync(new ProcessStartInfo("dotnet", arguments) { Environment = { [TraceVariable] = file } });

        Assert.True(File.Exists(file), run.Output);
        Assert.Equal(trace, await File.ReadAllTextAsync(file));
    }

    [Fact]
    public async Task The_seed_decides_a_race_between_two_new_clients()
    {
        HashSet<string> winners = [];
        for (var seed = 1; seed <= 10; seed++)
        {
            using var race = new Race(seed);
            winners.Add(await race.WinnerAsync());
        }

        Assert.Equal(["a", "b"], winners.Order());
    }

    private sealed class Race(int seed) : RaftTestKit(seed: seed)
    {
        public async Task<string> WinnerAsync()
        {
            var leader = await AwaitLeader();
            await Await(Task.WhenAll(CreateClient().ProposeAsync("a"), CreateClient().ProposeAsync("b")));
            return (string)Applied(leader)[0].Command;
        }
    }

    /// <summary>Two clients in async methods, an event handler and a timer, on a network that drops 30% of all messages.</summary>
    private sealed class Story(int seed, string config)
        : RaftTestKit(stateMachine: () => new Agenda(), config: config, seed: seed, snapshots: true), IRaftEventHandler<Announced>
    {
        public static async Task<string> TraceAsync(int seed, string config = "")
        {
            using var story = new Story(seed, config);
            await story.RunAsync();
            return story.Network.Trace.ToString();
        }

        public Task HandleAsync(Published<Announced> published, CancellationToken cancellationToken) => Task.CompletedTask;

        private async Task RunAsync()
        {
            AddEventHandler("announcements", this);
            Network.Drop<RaftMessage>(probability: 0.3);
            var client = CreatePatientClient();
            await Await(client.ProposeAsync(new Remind("bell", TimeSpan.FromSeconds(1), Repeats: true)));
            var victim = await AwaitLeader();
            await Crash(victim);

            // The log is discarded up to the snapshot before the last.
            for (var round = 0; round < 2; round++)
            {
                await Await(Task.WhenAll(AnnounceAsync(client), AnnounceAsync(CreatePatientClient())));
                await Await(Task.WhenAll(Servers.Except([victim]).Select(server => client.TakeSnapshotAsync(AddressOf(server)))));
            }

            await Restart(victim);
            await Await(() => Status(victim).SnapshotIndex.Value > 0, "the snapshot to arrive");
            await Await(client.BackupAsync(Stream.Null, AddressOf(victim)));
            await AwaitConvergence();
        }

        private RaftClient CreatePatientClient() => CreateClient(settings => settings with { Timeout = TimeSpan.FromSeconds(30) });

        private static async Task AnnounceAsync(RaftClient client)
        {
            for (var number = 0; number < 3; number++)
            {
                await client.ProposeAsync(new Announce($"number {number}"));
            }
        }
    }
}
