using Akka.Actor;
using Akka.TestKit.Xunit;
using Akka.TestKit.Xunit.Attributes;
using Akka.TestKit.Xunit.Internals;
using AkkaRaft.TestKit.Xunit;
using Xunit;

namespace AkkaRaft.TestKit;

// xunit v3 may run a test on another thread than its constructor. The attribute keeps the test actor as the implicit sender.
/// <summary>
/// The base class for tests of a cluster with xunit v3. It runs real servers in one process, on virtual time and a network that the test
/// controls.
/// </summary>
[AkkaCleanAmbientContext]
[EndsSpec]
public abstract class RaftTestKit : RaftTestKitBase, IClassFixture<SpecCleanup>
{
    /// <summary>Creates a cluster. Its servers start the first time the test waits for something.</summary>
    /// <param name="servers">The number of servers, named node1, node2 and so on.</param>
    /// <param name="stateMachine">Creates a state machine. The default echoes each command.</param>
    /// <param name="config">HOCON overrides, such as <c>akka-raft.snapshot-entries = 10</c>.</param>
    /// <param name="seed">The seed for timeouts, faults and the order of messages. <see cref="SeedsAttribute"/> replaces it.</param>
    /// <param name="output">Receives the log.</param>
    /// <param name="joining">The number of extra servers that wait to be added.</param>
    /// <param name="snapshots">Whether servers take snapshots, in temporary folders.</param>
    protected RaftTestKit(
        int servers = 3,
        Func<IStateMachine>? stateMachine = null,
        string config = "",
        int seed = 1,
        ITestOutputHelper? output = null,
        int joining = 0,
        bool snapshots = false)
        : base(new XunitAssertions(), servers, stateMachine, config, SeedsTestCase.Current?.BeginSeed() ?? seed, joining, snapshots)
    {
        if (this is IAsyncDisposable && TestContext.Current.Test is null)
        {
            Shutdown();
            throw new RaftTestException(
                $"{GetType().Name} is a fixture with DisposeAsync, so xunit would skip its last checks. Derive the test class from it.");
        }

        Replay = SeedsTestCase.Current?.Replay ?? Replay;
        if (output is not null)
        {
            AddLogger(Props.Create(() => new TestOutputLogger(output)));
        }
    }
}
