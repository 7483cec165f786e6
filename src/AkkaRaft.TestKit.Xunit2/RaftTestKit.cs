using Akka.Actor;
using Akka.TestKit.Xunit2;
using Akka.TestKit.Xunit2.Internals;
using AkkaRaft.TestKit.Xunit2;
using Xunit.Abstractions;

namespace AkkaRaft.TestKit;

/// <summary>
/// The base class for tests of a cluster with xunit v2. It runs real servers in one process, on virtual time and a network that the test
/// controls.
/// </summary>
[EndsSpec]
public abstract class RaftTestKit : RaftTestKitBase
{
    private readonly ITestOutputHelper? _reportTo;

    /// <summary>Creates a cluster. Its servers start the first time the test waits for something.</summary>
    /// <param name="servers">The number of servers, named node1, node2 and so on.</param>
    /// <param name="stateMachine">Creates a state machine. The default echoes each command.</param>
    /// <param name="config">HOCON overrides, such as <c>akka-raft.snapshot-entries = 10</c>.</param>
    /// <param name="seed">The seed for timeouts, faults and the order of messages. <see cref="SeedsAttribute"/> replaces it.</param>
    /// <param name="output">Receives the log and, at the end of a test, the last events.</param>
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
        : base(new XunitAssertions(), servers, stateMachine, config, SeedRun.Current?.Seed ?? seed, joining, snapshots)
    {
        EndsSpecAttribute.OnCreated(this);
        if (SeedRun.Current is { } run)
        {
            run.Kit = this;
            Replay = run.Replay;
        }
        else
        {
            _reportTo = output;
        }

        if (output is not null)
        {
            AddLogger(Props.Create(() => new TestOutputLogger(output)));
        }
    }

    /// <summary>Writes the kit's report to the test's output.</summary>
    /// <remarks>xunit v2 does not say whether a fact has failed, but its runners show the output only then.</remarks>
    internal void WriteReport() => _reportTo?.WriteLine(Report());
}
