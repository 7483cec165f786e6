using Akka.Actor;
using AkkaRaft.Dispatch;

namespace AkkaRaft.Tests.Dispatch;

/// <summary>The dispatcher that servers, state machines and journals have by default.</summary>
public sealed class DedicatedThreadDispatcherTests : IAsyncLifetime
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    private readonly ActorSystem _system = ActorSystem.Create(
        "own",
        $$"""
        akka.loglevel = WARNING
        own-thread {
          type = "{{typeof(DedicatedThreadDispatcher).FullName}}, AkkaRaft"
          shutdown-timeout = 50 ms
        }
        """);

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _system.Terminate();

    [Fact]
    public async Task Each_actor_has_a_thread_of_its_own_and_keeps_it()
    {
        var (first, second) = (Start(), Start());

        var ofFirst = await first.Ask<Thread>("thread", Timeout);
        var ofSecond = await second.Ask<Thread>("thread", Timeout);

        Assert.NotSame(ofFirst, ofSecond);
        Assert.False(ofFirst.IsThreadPoolThread);
        Assert.Equal("own-thread", ofFirst.Name);
        Assert.Same(ofFirst, await first.Ask<Thread>("thread", Timeout));
    }

    [Fact]
    public async Task An_actor_that_blocks_holds_up_no_other()
    {
        using var release = new ManualResetEventSlim();
        var (blocked, other) = (Start(), Start());
        blocked.Tell(release);

        Assert.NotNull(await other.Ask<Thread>("thread", Timeout));

        release.Set();
        Assert.NotNull(await blocked.Ask<Thread>("thread", Timeout));
    }

    [Fact]
    public async Task Messages_of_many_senders_are_all_handled()
    {
        var actor = Start();
        await Parallel.ForEachAsync(Enumerable.Range(0, 8), async (_, stop) =>
        {
            for (var i = 0; i < 2_000; i++)
            {
                actor.Tell(1);
                if (i % 100 == 0)
                {
                    await actor.Ask<Thread>("thread", Timeout, stop);
                }
            }
        });

        Assert.Equal(16_000, await actor.Ask<int>("sum", Timeout));
    }

    [Fact]
    public async Task The_thread_ends_with_its_actor()
    {
        var actor = Start();
        var thread = await actor.Ask<Thread>("thread", Timeout);

        await actor.GracefulStop(Timeout);

        Assert.True(thread.Join(Timeout), "The thread of an actor that has stopped still runs.");
    }

    private IActorRef Start() => _system.ActorOf(Props.Create(() => new Worker()).WithDispatcher("own-thread"));

    private sealed class Worker : ReceiveActor
    {
        private int _sum;

        public Worker()
        {
            Receive<int>(number => _sum += number);
            Receive<ManualResetEventSlim>(release => release.Wait(Timeout));
            Receive<string>(what => what == "sum", _ => Sender.Tell(_sum));
            Receive<string>(_ => Sender.Tell(Thread.CurrentThread));
        }
    }
}
