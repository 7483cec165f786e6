using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaRaft.Hosting;
using AkkaRaft.Node.Connection;
using AkkaRaft.Testing;
using Xunit.Abstractions;

namespace AkkaRaft.EndToEnd.Effects;

/// <summary>Timers, events, a handler and failing commands on three processes, whose leader is killed again and again.</summary>
[Trait("Lane", "nightly-throwing")]
public sealed class KilledLeadersTests : IAsyncLifetime, IDisposable
{
    private const int TimerCount = 100_000;
    private const int TimersPerCommand = 1000;
    private const int MinKills = 5;

    private static readonly TimeSpan KillInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan HaltPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan FiringTime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(4);

    private readonly TemporaryFolder _folder = new();
    private readonly int _firstPort = Ports.Row(3);
    private readonly ITestOutputHelper _output;
    private readonly RunningProgram[] _hosts;
    private readonly string[] _contacts;
    private readonly TestHost _clientHost;
    private int _failedCommands;

    public KilledLeadersTests(ITestOutputHelper output)
    {
        _output = output;
        _contacts = [.. Enumerable.Range(_firstPort, 3).Select(port => $"akka.tcp://{AlarmHostCommand.SystemName}@127.0.0.1:{port}")];
        _clientHost = new TestHost(akka => akka
            .AddHocon("akka.loglevel = off, akka-raft.client.timeout = 90s", HoconAddMode.Prepend)
            .WithRemoting("127.0.0.1", 0)
            .WithRaftClient(client => Array.ForEach(_contacts, client.ContactPoints.Add)));
        _hosts = [.. Enumerable.Range(0, 3).Select(Start)];
    }

    private RaftClient Client => _clientHost.Client;

    public Task InitializeAsync() => _clientHost.StartAsync();

    public Task DisposeAsync() => _clientHost.DisposeAsync().AsTask();

    public void Dispose()
    {
        Array.ForEach(_hosts, Kill);
        _folder.Dispose();
    }

    [Fact]
    public async Task Every_timer_fires_once_and_every_event_arrives_while_leaders_die_and_commands_throw()
    {
        using var deadline = new CancellationTokenSource(Timeout);
        using var killsEnded = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token);
        await Client.WhenReadyAsync(deadline.Token);

        var subscriber = SubscribeAsync(deadline.Token);
        await ArmAsync();
        var thrower = ThrowAsync(killsEnded.Token);
        var kills = await KillLeadersAsync(subscriber, thrower);
        await killsEnded.CancelAsync();
        await thrower;
        var events = await subscriber;

        var numbers = Enumerable.Range(0, TimerCount).ToList();
        Assert.Equal(numbers.Select(number => number + 1L), events.Select(published => published.Position));
        Assert.Equal(numbers, events.Select(published => published.Event.Number).Order());
        foreach (var contact in _contacts)
        {
            await AssertFinishedAsync(contact);
        }

        var handled = AlarmRecorder.ReadAll(_folder.Path);
        Assert.Equal(numbers, handled.Distinct().Order());
        _output.WriteLine($"Result: {kills} kills, {_failedCommands} failed commands, {handled.Count - TimerCount} events handled again.");
    }

    private RunningProgram Start(int node) =>
        new(_folder.Path, ["dotnet", typeof(Alarms).Assembly.Location, AlarmHostCommand.Name, $"{node}", $"{_firstPort}"]);

    private void Kill(RunningProgram host)
    {
        host.Dispose();
        _output.WriteLine($"A killed host had printed:\n{host.Output}");
    }

    private async Task ArmAsync()
    {
        var step = FiringTime / TimerCount;
        for (var first = 0; first < TimerCount; first += TimersPerCommand)
        {
            await Client.ProposeAsync(new Arm(first, TimersPerCommand, KillInterval + (first * step), step));
        }
    }

    private async Task<List<Published<Rang>>> SubscribeAsync(CancellationToken cancellation)
    {
        List<Published<Rang>> events = [];
        await foreach (var published in Client.SubscribeAsync<Rang>(after: 0, cancellationToken: cancellation))
        {
            // The hosts and this test share one clock.
            Assert.InRange(published.Time, published.Event.Due, DateTimeOffset.UtcNow);
            events.Add(published);
            if (events.Count == TimerCount)
            {
                break;
            }
        }

        return events;
    }

    /// <summary>
    /// Sends failing commands without a pause, so that a kill is likely to find one undecided. The others then wait for the victim, and
    /// report a halt if its start takes long. Any other halt fails this task.
    /// </summary>
    private async Task ThrowAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            var command = new Break(_failedCommands);
            var error = await Assert.ThrowsAnyAsync<Exception>(() => Client.ProposeAsync(command, CancellationToken.None));
            if (error is CommandFailedException failure)
            {
                Assert.Equal("System.InvalidOperationException", failure.ExceptionType);
                Assert.Equal($"{command} always fails", failure.ExceptionMessage);
                Interlocked.Increment(ref _failedCommands);
            }
            else
            {
                Assert.Contains("a former leader that is down", error.Message);
                await Task.Delay(HaltPause, CancellationToken.None);
            }
        }
    }

    private async Task<int> KillLeadersAsync(Task subscriber, Task thrower)
    {
        using var timer = new PeriodicTimer(KillInterval);
        var kills = 0;
        while (!thrower.IsCompleted && (!subscriber.IsCompleted || kills < MinKills))
        {
            // On a slow machine, the last victim may still be starting. Killing another host then would lose the quorum.
            var failedBefore = Volatile.Read(ref _failedCommands);
            await Eventually.GetAsync("three hosts and a leader", LeaderOfAllAsync, Timeout);
            await Eventually.IsTrueAsync(
                "the new leader to fail a command",
                () => Task.FromResult(thrower.IsCompleted || Volatile.Read(ref _failedCommands) > failedBefore + 1),
                Timeout);
            await timer.WaitForNextTickAsync();

            var leader = Array.IndexOf(_contacts, await Eventually.GetAsync("a leader", LeaderOfAllAsync, Timeout));
            Kill(_hosts[leader]);
            _hosts[leader] = Start(leader);
            kills++;
        }

        return kills;
    }

    /// <summary>Returns the leader's address once all hosts are running and know a leader.</summary>
    private async Task<string?> LeaderOfAllAsync()
    {
        var reports = await StatusReport.AskAllAsync(Client, _contacts, CancellationToken.None);
        return reports.All(report => report.Status is { DownReason: null, Leader: not null }) ? reports.LatestLeader()?.Contact : null;
    }

    private async Task AssertFinishedAsync(string contact)
    {
        var status = await Eventually.GetAsync($"the handler to finish on {contact}", async () =>
            await StatusReport.AskAsync(Client, contact) is { EventHandlers: [{ Position: >= TimerCount }] } done ? done : null);

        Assert.Equal(0, status.PendingTimers);
        Assert.Equal(TimerCount, status.LastEventPosition);
        Assert.Null(status.StateMachineFailure);
        Assert.Null(status.Divergence);
        Assert.Equal(TimerCount, await Client.QueryAsync<long>("fired", Consistency.LinearizableLocal, contact));
    }
}
