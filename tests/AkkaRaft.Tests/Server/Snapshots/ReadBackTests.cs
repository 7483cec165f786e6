using System.Text.Json.Serialization;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.StateMachines;
using AkkaRaft.TestKit;
using AkkaRaft.Wire;

namespace AkkaRaft.Tests.Server.Snapshots;

/// <summary>The user's code refuses to read an empty team, and a command empties it.</summary>
public abstract class ReadBackTests(Func<IStateMachine> stateMachine) : RaftTestKit(stateMachine: stateMachine, snapshots: true)
{
    // The kit's own check would find the mistake first.
    protected override bool ComparesStates => false;

    private RaftClient Client => field ??= CreateClient();

    [Fact]
    public async Task A_snapshot_that_cannot_be_read_back_is_reported_and_no_rebuild_or_restart_depends_on_it()
    {
        await Await(Client.ProposeAsync(new Resize(2)));
        await AwaitConvergence();
        await Await(Task.WhenAll(Servers.Select(TakeSnapshotAsync)));
        var readable = Status(Servers[0]).SnapshotIndex;
        await Await(Client.ProposeAsync(new Resize(0)));
        await AwaitConvergence();

        foreach (var server in Servers)
        {
            await Assert.ThrowsAsync<InvalidOperationException>(() => Await(TakeSnapshotAsync(server)));
            var problems = Status(server).Problems;
            Assert.Equal([ProblemKind.StateNotRestorable, ProblemKind.SnapshotsFail], problems.Select(problem => problem.Kind).Order());
            Assert.All(
                problems, each => Assert.Contains("cannot be read back (ArgumentException: A team needs a member)", each.Description));
            Assert.Equal(readable, Status(server).SnapshotIndex);
        }

        await Assert.ThrowsAsync<CommandFailedException>(() => Await(Client.ProposeAsync(new Resize(5, Throws: true))));
        await Crash(Servers[0]);
        await Restart(Servers[0]);
        await AwaitConvergence();

        foreach (var server in Servers)
        {
            Assert.Equal(0, await Await(Client.QueryAsync(new Size(), Consistency.LinearizableLocal, AddressOf(server))));
            Assert.Null(Status(server).LastFailure);
        }
    }

    [Fact]
    public async Task The_problem_ends_when_a_snapshot_can_be_read_again()
    {
        await Await(Client.ProposeAsync(new Resize(0)));
        var leader = await AwaitLeader();
        await Assert.ThrowsAsync<InvalidOperationException>(() => Await(TakeSnapshotAsync(leader)));

        await Await(Client.ProposeAsync(new Resize(3)));
        await Await(TakeSnapshotAsync(leader));

        Assert.Empty(Status(leader).Problems);
        Assert.Equal(Status(leader).LastApplied, Status(leader).SnapshotIndex);
        Assert.Equal(2, Applied(leader).Count);
    }

    [Fact]
    public async Task A_backup_that_could_not_be_restored_fails()
    {
        await Await(Client.ProposeAsync(new Resize(0)));
        var leader = await AwaitLeader();

        var failure = await Assert.ThrowsAnyAsync<Exception>(() => Await(Client.BackupAsync(Stream.Null, AddressOf(leader))));

        Assert.Contains("cannot be read back (ArgumentException: A team needs a member)", failure.Message);
    }

    private Task<RaftStatus> TakeSnapshotAsync(ServerId server) => Client.TakeSnapshotAsync(AddressOf(server));

    public sealed class OfTypedState() : ReadBackTests(() => new Typed());

    public sealed class OfOwnFormat() : ReadBackTests(() => new Own());

    public sealed class WhenTurnedOff() : RaftTestKit(stateMachine: () => new Own { VerifiesSnapshots = false }, snapshots: true)
    {
        protected override bool ComparesStates => false;

        [Fact]
        public async Task A_snapshot_is_not_read_back()
        {
            var client = CreateClient();
            await Await(client.ProposeAsync(new Resize(0)));

            var status = await Await(client.TakeSnapshotAsync(AddressOf(await AwaitLeader())));

            Assert.Equal(status.LastApplied, status.SnapshotIndex);
        }

        [Fact]
        public void The_instance_that_holds_the_state_is_never_a_spare()
        {
            var only = new Own();
            var factory = new StateMachineFactory(() => only, new PayloadCodec(Sys, allowJson: false));

            Assert.Same(only, factory.Create());
            Assert.Null(factory.CreateSpare());
        }
    }

    /// <summary>The format has one byte for the size, so it loses a large team.</summary>
    public sealed class WithOwnDigest() : RaftTestKit(stateMachine: () => new Digested(), snapshots: true)
    {
        protected override bool ComparesStates => false;

        [Fact]
        public async Task A_snapshot_is_kept_only_if_the_restored_state_has_the_same_digest()
        {
            var client = CreateClient();
            var leader = AddressOf(await AwaitLeader());
            await Await(client.ProposeAsync(new Resize(200)));
            await Await(client.TakeSnapshotAsync(leader));
            await Await(client.ProposeAsync(new Resize(300)));

            var refusal = await Assert.ThrowsAsync<InvalidOperationException>(() => Await(client.TakeSnapshotAsync(leader)));

            Assert.Contains("Digested has another digest after a restore", refusal.Message);
        }
    }

    [JsonDerivedType(typeof(Resize), "resize")]
    public abstract record TeamCommand;

    public sealed record Resize(int Size, bool Throws = false) : TeamCommand;

    [JsonDerivedType(typeof(Size), "size")]
    public abstract record TeamQuery;

    public sealed record Size : TeamQuery, IReturns<int>;

    private sealed class Team(List<int> members)
    {
        public List<int> Members { get; } = members.Count > 0 ? members : throw new ArgumentException("A team needs a member.");

        public void Apply(Resize resize)
        {
            Members.Clear();
            Members.AddRange(Enumerable.Range(0, resize.Size));
            if (resize.Throws)
            {
                throw new InvalidOperationException("The team is busy.");
            }
        }
    }

    private sealed class Typed() : StateMachine<Team, TeamCommand, TeamQuery>(new Team([0]))
    {
        public override (Team State, object? Result) Apply(Team state, TeamCommand command)
        {
            state.Apply((Resize)command);
            return (state, null);
        }

        public override object? Query(Team state, TeamQuery query) => state.Members.Count;
    }

    private sealed class Digested : Own, IStateDigest
    {
        public string Digest => $"{Query(new Size())}";
    }

    private class Own : IStateMachine<TeamCommand, TeamQuery>, ISnapshotStateMachine
    {
        private Team _team = new([0]);

        public bool VerifiesSnapshots { get; init; } = true;

        public object? Apply(LogIndex index, TeamCommand command)
        {
            _team.Apply((Resize)command);
            return null;
        }

        public object? Query(TeamQuery query) => _team.Members.Count;

        public IStateCapture Capture() => new Captured((byte)_team.Members.Count);

        public void Restore(Stream source) => _team = new Team([.. Enumerable.Range(0, source.ReadByte())]);

        private sealed class Captured(byte size) : IStateCapture
        {
            public void WriteTo(Stream target) => target.Write([size]);
        }
    }
}
