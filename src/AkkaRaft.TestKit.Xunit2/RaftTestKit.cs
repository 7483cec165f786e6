using Akka.Actor;
using Akka.TestKit.Xunit2;
using Akka.TestKit.Xunit2.Internals;
using Xunit.Abstractions;

namespace AkkaRaft.TestKit;

/// <summary>
/// The base class for tests of a cluster with xunit v2. It runs real servers in one process, on virtual time and a network that the test
/// controls.
/// </summary>
public abstract class RaftTestKit : RaftTestKitBase
{
    /// <summary>Creates a cluster. Its servers start the first time the test waits for something.</summary>
    /// <param name="servers">The number of servers, named node1, node2 and so on.</param>
    /// <param name="stateMachine">Creates a state machine. The default echoes each command.</param>
    /// <param name="config">HOCON overrides, such as <c>akka-raft.forward-to-leader = off</c>.</param>
    /// <param name="seed">The seed for election timeouts and network faults.</param>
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
        : base(new XunitAssertions(), servers, stateMachine, config, seed, joining, snapshots)
    {
        if (output is not null)
        {
            AddLogger(Props.Create(() => new TestOutputLogger(output)));
        }
    }
}
