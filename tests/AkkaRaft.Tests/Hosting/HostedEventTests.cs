using System.Threading.Channels;
using Akka.Actor;
using Akka.Hosting;
using Akka.Streams;
using Akka.Streams.Dsl;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;
using AkkaRaft.Tests.Server.Effects;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.Tests.Hosting;

/// <summary>Timers, events and handlers in a host, in real time.</summary>
[Trait("Lane", "ci")]
public sealed class HostedEventTests : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    private readonly string _folder = Directory.CreateTempSubdirectory("akkaraft-events-").FullName;
    private readonly int _port = Ports.Free(1)[0];
    private readonly Outbox _outbox = new();

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_handler_gets_its_services_and_can_propose_commands()
    {
        await using var node = await StartAsync("data");

        await node.Client.ProposeAsync(new Remind("tea", TimeSpan.FromMilliseconds(10)));

        Assert.Equal("tea", (await _outbox.NextAsync()).Event.Name);
        var answer = await FirstAsync(node.Client.SubscribeAsync<Announced>(after: 0));
        Assert.Equal("sent tea", answer.Event.Text);
        await Eventually.IsTrueAsync("the disposal", () => Task.FromResult(_outbox.Disposed == 1));
    }

    [Fact]
    public async Task A_handler_that_fails_shows_in_the_health_check_and_the_log()
    {
        await using var node = await StartAsync("data");

        await node.Client.ProposeAsync(new Remind("refused", TimeSpan.Zero));

        await Eventually.IsTrueAsync("the warning", async () => (await node.HealthAsync("ready")).Words.Contains("'mail' fails at"));
        Assert.NotEqual(HealthStatus.Unhealthy, (await node.HealthAsync("ready")).Status);
        await node.PrintsAsync("The address is refused.");
    }

    [Fact]
    public async Task A_source_delivers_the_events_and_ends_quietly()
    {
        await using var node = await StartAsync("data");
        var system = node.Services.GetRequiredService<ActorSystem>();
        var source = node.Client.EventSource<Announced>(after: 0).Select(published => published.Event.Text);
        var firstTwo = source.Take(2).RunWith(Sink.Seq<string>(), system);
        var (stop, idle) = source.ViaMaterialized(KillSwitches.Single<string>(), Keep.Right)
            .ToMaterialized(Sink.Ignore<string>(), Keep.Both).Run(system);

        await node.Client.ProposeAsync(new Announce("a"));
        await node.Client.ProposeAsync(new Announce("b"));

        Assert.Equal(["a", "b"], await firstTwo.WaitAsync(Timeout));
        stop.Shutdown();
        await idle.WaitAsync(Timeout);
        await node.StopAsync();
        Assert.DoesNotContain(node.Printed, line => line.Contains("Exception"));
    }

    [Fact]
    public async Task A_backup_has_the_timers_and_the_handlers_and_later_events_get_new_positions_and_ids()
    {
        var backup = Path.Combine(_folder, "agenda.backup");
        Published<Rang> lost;
        await using (var first = await StartAsync("old"))
        {
            await first.Client.ProposeAsync(new Remind("far", TimeSpan.FromDays(1)));
            await using (var file = File.Create(backup))
            {
                await first.Client.BackupAsync(file, $"akka.tcp://app@127.0.0.1:{_port}");
            }

            await first.Client.ProposeAsync(new Remind("lost", TimeSpan.Zero));
            lost = await _outbox.NextAsync();
        }

        await using var restored = await StartAsync("new", backup);
        await restored.Client.ProposeAsync(new Remind("new", TimeSpan.Zero));

        var next = await _outbox.NextAsync();
        Assert.Equal("new", next.Event.Name);
        Assert.NotEqual(lost.Id, next.Id);
        Assert.True(next.Position > lost.Position);
        Assert.True(await restored.Client.ProposeAsync(new Forget("far")));
        await Assert.ThrowsAsync<EventsCompactedException>(() => FirstAsync(restored.Client.SubscribeAsync<Rang>(lost.Position)));
    }

    [Theory]
    [InlineData("mail", null, "two handlers have this name")]
    [InlineData("other", "nowhere", "this host has no state machine named 'nowhere'")]
    public async Task A_handler_that_cannot_run_keeps_the_host_from_starting(string name, string? stateMachine, string words)
    {
        await using var node = Create("data", backup: null, akka => akka.WithRaftEventHandler<Rang, SendMail>(name, stateMachine));

        Assert.Contains(words, (await Assert.ThrowsAsync<RaftStartException>(node.StartAsync)).Message);
    }

    private static async Task<T> FirstAsync<T>(IAsyncEnumerable<T> events)
    {
        using var deadline = new CancellationTokenSource(Timeout);
        await using var reader = events.GetAsyncEnumerator(deadline.Token);
        Assert.True(await reader.MoveNextAsync());
        return reader.Current;
    }

    private async Task<TestHost> StartAsync(string directory, string? backup = null)
    {
        var node = Create(directory, backup, _ => { });
        await node.StartAsync();
        return node;
    }

    private TestHost Create(string directory, string? backup, Action<AkkaConfigurationBuilder> more) => new(
        akka => more(akka
            .AddHocon("akka-raft { listen-before-forming = 1ms, client.timeout = 1m }", HoconAddMode.Prepend)
            .WithRaftEventHandler<Rang, SendMail>("mail")
            .WithRaft(_ => new Agenda(), raft =>
            {
                raft.ServerId = "a";
                raft.RestoreFrom = backup;
                raft.AddMembers($"a=127.0.0.1:{_port}").UseFileJournal(Path.Combine(_folder, directory));
            })),
        services => services.AddSingleton(_outbox).AddHealthChecks().AddRaft());

    private sealed class Outbox
    {
        private int _disposed;

        public Channel<Published<Rang>> Sent { get; } = Channel.CreateUnbounded<Published<Rang>>();

        public int Disposed => Volatile.Read(ref _disposed);

        public void CountDisposal() => Interlocked.Increment(ref _disposed);

        public Task<Published<Rang>> NextAsync() => Sent.Reader.ReadAsync().AsTask().WaitAsync(Timeout);
    }

    private sealed class SendMail(Outbox outbox, RaftClient raft) : IRaftEventHandler<Rang>, IDisposable
    {
        public async Task HandleAsync(Published<Rang> published, CancellationToken cancellationToken)
        {
            if (published.Event.Name == "refused")
            {
                throw new IOException("The address is refused.");
            }

            await outbox.Sent.Writer.WriteAsync(published, cancellationToken);
            await raft.ProposeAsync(new Announce($"sent {published.Event.Name}"), cancellationToken);
        }

        public void Dispose() => outbox.CountDisposal();
    }
}
