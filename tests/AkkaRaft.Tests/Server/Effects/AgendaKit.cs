using System.Collections.Immutable;
using AkkaRaft.Core;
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
    protected async Task CompactLogs()
    {
        for (var round = 0; round < 2; round++)
        {
            await Await(Client.ProposeAsync(new Forget("nothing")));
            await Advance(TimeSpan.FromMilliseconds(200));
            await Task.WhenAll(Members.Select(server => Client.TakeSnapshotAsync(AddressOf(server))));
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
}
