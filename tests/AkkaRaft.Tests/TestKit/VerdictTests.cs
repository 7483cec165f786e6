using AkkaRaft.Core.Messages;
using AkkaRaft.TestKit;
using AkkaRaft.Tests.Server.Effects;

namespace AkkaRaft.Tests.TestKit;

/// <summary>An exception in the application fails the spec, unless the spec expects it.</summary>
public sealed class VerdictTests() : RaftTestKit(stateMachine: () => new Agenda()), IRaftEventHandler<Announced>
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private RaftClient Client => field ??= CreateClient();

    Task IRaftEventHandler<Announced>.HandleAsync(Published<Announced> published, CancellationToken cancellationToken) =>
        Task.FromException(new FormatException($"Cannot mail {published.Event.Text}."));

    [Fact]
    public async Task A_timer_whose_command_throws_fails_the_spec()
    {
        await Await(Client.ProposeAsync(new Remind("bad", Second)));
        await Advance(3 * Second);

        var failure = Assert.Throws<RaftTestException>(Dispose);

        Assert.Matches(@"^Entry \d+ has thrown on node\d: InvalidOperationException: The bell is broken\.", failure.Message);
        Assert.IsType<InvalidOperationException>(failure.InnerException);
        Assert.Contains("fails at entry", failure.Message);
        Assert.DoesNotMatch(@"applies entry \d+: Ring", failure.Message);
    }

    [Fact]
    public async Task An_exception_during_the_cleanup_of_the_class_fails_that_wait()
    {
        await Await(Client.ProposeAsync(new Remind("bad", Second)));
        EndTest();

        await Assert.ThrowsAsync<RaftTestException>(() => Advance(3 * Second));

        Assert.Throws<RaftTestException>(Dispose);
    }

    [Fact]
    public async Task Of_several_failures_Await_throws_and_so_excuses_only_the_first()
    {
        var both = Task.WhenAll(Client.ProposeAsync(new Ring("bad")), Client.ProposeAsync(new Stumble()));

        await Assert.ThrowsAsync<CommandFailedException>(() => Await(both));

        Assert.IsType<OverflowException>(Assert.Throws<RaftTestException>(Dispose).InnerException);
    }

    [Fact]
    public async Task A_command_whose_failure_nobody_looks_at_fails_the_spec()
    {
        var leader = await AwaitLeader();
        await AwaitAnswer(Propose(leader, new Stumble()));

        Assert.Contains("OverflowException: Too much: 7.", Assert.Throws<RaftTestException>(Dispose).Message);
        Assert.Empty(Applied(leader));
    }

    [Fact]
    public async Task An_event_handler_that_throws_fails_the_spec()
    {
        AddEventHandler("mail", this);
        await Advance(Second);
        await Await(Client.ProposeAsync(new Announce("news")));
        await Advance(Second);

        var failure = Assert.Throws<RaftTestException>(Dispose);

        Assert.StartsWith("The event handler 'mail' has thrown", failure.Message);
        Assert.IsType<FormatException>(failure.InnerException);
    }

    [Fact]
    public async Task A_failure_that_Await_has_thrown_at_the_spec_is_expected_but_no_other()
    {
        await Assert.ThrowsAsync<CommandFailedException>(() => Await(Client.ProposeAsync(new Ring("bad"))));
        await Await(Assert.ThrowsAsync<CommandFailedException>(() => Client.ProposeAsync(new Ring("bad"))));
        var leader = await AwaitLeader();
        var next = Status(leader).LastLogIndex.Next;
        await AwaitAnswer(Propose(leader, new Ring("bad")));

        Assert.StartsWith($"Entry {next} has thrown", Assert.Throws<RaftTestException>(Dispose).Message);
    }

    [Fact]
    public async Task A_broken_check_fails_the_spec_although_the_spec_has_caught_it()
    {
        var rule = Network.Drop<PreVote>(when: _ => throw new FormatException("a mistake in the filter"));

        // The spec intends to assert that no leader is elected.
        await Assert.ThrowsAsync<RaftTestException>(() => AwaitLeader());
        Network.Heal(rule);
        await AwaitLeader();

        Assert.Contains("a mistake in the filter", Assert.Throws<RaftTestException>(Dispose).Message);
    }

    [Fact]
    public async Task AwaitException_expects_one_exception_although_three_servers_throw_it()
    {
        await Await(Client.ProposeAsync(new Remind("bad", Second)));

        var thrown = await AwaitException<InvalidOperationException>();
        await Advance(Second);

        Assert.Equal("The bell is broken.", thrown.Message);
    }

    [Fact]
    public async Task AwaitException_does_not_excuse_the_next_firing_of_a_timer()
    {
        await Await(Client.ProposeAsync(new Remind("bad", Second, Repeats: true)));
        await AwaitException<InvalidOperationException>();

        await Advance(10 * Second);

        Assert.Throws<RaftTestException>(Dispose);
    }

    [Fact]
    public async Task AllowExceptions_excuses_only_its_type()
    {
        AllowExceptions<InvalidOperationException>();
        await Await(Client.ProposeAsync(new Remind("bad", Second, Repeats: true)));
        await Advance(10 * Second);

        await AwaitAnswer(Propose(await AwaitLeader(), new Stumble()));

        Assert.IsType<OverflowException>(Assert.Throws<RaftTestException>(Dispose).InnerException);
    }
}
