using System.Collections.Immutable;
using AkkaRaft.Core;
using AkkaRaft.Core.Messages;
using AkkaRaft.TestKit;

namespace AkkaRaft.Tests.Server.Effects;

/// <summary>Three servers with an <see cref="Agenda"/>, and a fourth that waits to be added.</summary>
public abstract class AgendaKit(string config = "")
    : RaftTestKit(stateMachine: () => new Agenda(), config: config, joining: 1, snapshots: true)
{
    protected static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    protected IReadOnlyList<ServerId> Members => [.. Servers.Take(3)];

    protected RaftClient Client => field ??= CreateClient([.. Members.Select(AddressOf)]);

    protected Task<DateTimeOffset> Remind(string name, TimeSpan delay, bool repeats = false) =>
        Await(Client.ProposeAsync(new Remind(name, delay, repeats)));

    protected Task<ImmutableList<Rang>> Rings() => Await(Client.QueryAsync(new AllRings()));

    protected async Task Announce(params IEnumerable<string> texts)
    {
        foreach (var text in texts)
        {
            await Await(Client.ProposeAsync(new Announce(text)));
        }
    }

    /// <summary>Takes two snapshots on each member, so that the log before the first is gone.</summary>
    protected async Task CompactLogs(IReadOnlyList<ServerId>? servers = null)
    {
        for (var round = 0; round < 2; round++)
        {
            await Await(Client.ProposeAsync(new Forget("nothing")));
            await Advance(TimeSpan.FromMilliseconds(200));
            await Await(Task.WhenAll((servers ?? Members).Select(server => Client.TakeSnapshotAsync(AddressOf(server)))));
        }
    }

    protected async Task RestartAll(TimeSpan after = default)
    {
        foreach (var server in Members)
        {
            await Crash(server);
        }

        await FastForward(after);
        foreach (var server in Members)
        {
            await Restart(server);
        }

        await AwaitLeader();
    }

    /// <summary>A command that nobody sends again is in all logs, but is not committed.</summary>
    protected async Task StoreEverywhere(object command)
    {
        await AwaitMembers();
        var leader = await AwaitLeader();
        var before = Status(leader).LastLogIndex;
        var rule = Network.Drop<AppendEntriesReply>(to: leader);
        Propose(leader, command);
        await Await(() => Members.All(server => Status(server).LastLogIndex > before), "the entry on all servers");
        Network.Heal(rule);
    }

    protected Task<List<RaftLogEntry>> ReadLog(ServerId server, LogIndex from, LogIndex to)
    {
        return Await(ReadAsync());

        async Task<List<RaftLogEntry>> ReadAsync()
        {
            List<RaftLogEntry> entries = [];
            await foreach (var entry in Client.ReadLogAsync(AddressOf(server), from, to))
            {
                entries.Add(entry);
            }

            return entries;
        }
    }

    protected Task AwaitMembers() => Advance(TimeSpan.FromSeconds(1));

    protected async Task Lead(ServerId server)
    {
        await AwaitMembers();
        if (await AwaitLeader() != server)
        {
            await Await(Client.TransferLeadershipAsync(server));
        }
    }

    protected Task Deploy(bool isFixed) => Deploy(() => new Agenda(isFixed));

    /// <summary>All servers stop first, so that no two versions run together.</summary>
    protected async Task Deploy(Func<IStateMachine> code)
    {
        await AwaitLeader();
        foreach (var server in Members)
        {
            await Crash(server);
        }

        foreach (var server in Members)
        {
            await Upgrade(server, code);
        }
    }

    protected async Task AssertSkipped(long events, IReadOnlyList<ServerId> servers)
    {
        Assert.False(await Await(Client.ProposeAsync(new Forget("stumble"))));
        await AwaitMembers();
        Assert.All(servers.Select(Status), status => Assert.Equal(
            (0, events, null, null), (status.PendingTimers, status.LastEventPosition, status.StateMachineFailure, status.LastFailure)));
    }
}
