using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Server.Snapshots;

/// <summary>A state machine that cannot capture its state at first.</summary>
public sealed class CaptureFailureTests() : RaftTestKit(
    stateMachine: () => new Sum(), config: "akka-raft { snapshot-entries = 10 }", snapshots: true)
{
    // The comparison would create more state machines, whose first captures fail.
    protected override bool ComparesStates => false;

    [Fact]
    public async Task A_state_that_cannot_be_captured_is_captured_later_and_writes_continue()
    {
        using var client = CreateClient();
        for (var i = 1; i <= 60; i++)
        {
            Assert.Equal(i, (await Await(client.ProposeAsync<long>(1L))).Result);
        }

        await AwaitConvergence();
        for (var i = 0; i < 10 && Servers.Any(server => Status(server).SnapshotIndex == LogIndex.Zero); i++)
        {
            await Advance(TimeSpan.FromSeconds(30));
            await Await(client.ProposeAsync<long>(1L));
        }

        Assert.All(Servers, server => Assert.True(Status(server).SnapshotIndex > LogIndex.Zero, $"{server} has no snapshot."));
    }

    [Fact]
    public async Task A_failed_snapshot_fails_the_call_and_stays_in_the_status_until_one_succeeds()
    {
        using var client = CreateClient();
        await Await(client.ProposeAsync<long>(1L));
        var server = await AwaitLeader();

        var failure = await Assert.ThrowsAsync<InvalidOperationException>(TakeSnapshotAsync);
        Assert.Contains($"{server} cannot take a snapshot: the state cannot be captured", failure.Message);

        // A call may cause a second attempt before it sees that the first has failed.
        await Record.ExceptionAsync(TakeSnapshotAsync);
        await TakeSnapshotAsync();
        await Advance(TimeSpan.FromMilliseconds(50));
        Assert.Equal((2, 0), (Status(server).SnapshotFailures, Status(server).Problems.Count));

        Task TakeSnapshotAsync() => Await(client.TakeSnapshotAsync(AddressOf(server)));
    }

    private sealed class Sum : ISnapshotStateMachine
    {
        private long _sum;
        private int _captures;

        public object? Apply(LogIndex index, object command) => _sum += (long)command;

        public object? Query(object query) => _sum;

        public IStateCapture Capture() => ++_captures > 2 ? new Captured(_sum) : throw new InvalidOperationException("not now");

        public void Restore(Stream source)
        {
            using var reader = new BinaryReader(source);
            _sum = reader.ReadInt64();
        }

        private sealed class Captured(long sum) : IStateCapture
        {
            public void WriteTo(Stream target) => target.Write(BitConverter.GetBytes(sum));

            public void Dispose()
            {
                // Nothing to release.
            }
        }
    }
}
