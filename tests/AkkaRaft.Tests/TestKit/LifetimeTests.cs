using AkkaRaft.Core;
using AkkaRaft.TestKit;
#if XUNIT_V3
using Pending = System.Threading.Tasks.ValueTask;
#else
using Pending = System.Threading.Tasks.Task;
#endif

namespace AkkaRaft.Tests.TestKit;

/// <summary>
/// The ways in which a test class can end, for both versions of xunit. <c>FailingSeedTests</c> in AkkaRaft.EndToEnd runs them with a state
/// machine that is not deterministic, and expects each to fail.
/// </summary>
public abstract class LifetimeTests : RaftTestKit
{
    /// <summary>Makes the state machine random. Each actor system that terminates leaves a file in this folder.</summary>
    private static readonly string? Folder = Environment.GetEnvironmentVariable("AKKARAFT_TEST_LIFETIMES");

    protected LifetimeTests()
        : base(stateMachine: () => new Dice())
    {
        if (Folder is not null)
        {
            Sys.RegisterOnTermination(() => File.WriteAllText(Path.Combine(Folder, GetType().Name), ""));
        }
    }

    [Seeds(2)]
    public Task A_command_is_checked() => RollAsync();

    private async Task RollAsync() => await AwaitAnswer(Propose(await AwaitLeader(), "roll"));

    public sealed class Plain : LifetimeTests;

    public sealed class WithAsyncLifetime : LifetimeTests, IAsyncLifetime
    {
        public async Pending InitializeAsync() => await AwaitLeader();

        /// <summary>The cluster must still work here.</summary>
        public async Pending DisposeAsync() => await RollAsync();
    }

    public sealed class WithAsyncDisposable : LifetimeTests, IAsyncDisposable
    {
        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }

    public sealed class WithOwnDispose : LifetimeTests, IDisposable
    {
        void IDisposable.Dispose()
        {
        }
    }

    public sealed class WithDisposeThatForgetsItsBase : LifetimeTests
    {
#pragma warning disable CA2215 // This is the mistake under test.
        protected override void Dispose(bool disposing)
        {
        }
#pragma warning restore CA2215
    }

    public sealed class WithAfterAllThatForgetsItsBase : LifetimeTests
    {
        protected override void AfterAll()
        {
        }
    }

    private sealed class Dice : IStateMachine
    {
        public object? Apply(LogIndex index, object command) => Folder is null ? 4 : Random.Shared.NextInt64();

        public object? Query(object query) => null;
    }
}
