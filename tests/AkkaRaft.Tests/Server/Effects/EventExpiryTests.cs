using System.Text;

namespace AkkaRaft.Tests.Server.Effects;

public sealed class EventExpiryTests : AgendaKit, IRaftEventHandler<Announced>
{
    private const string Handled = "ann@example.com";
    private const string Unhandled = "bob@example.com";

    // Rare heartbeats make the minute pass quickly.
    public EventExpiryTests()
        : base("akka-raft { heartbeat-interval = 1s, election-timeout-min = 3s, election-timeout-max = 4s }") =>
        AddEventHandler("mail", this);

    [Fact]
    public async Task An_idle_cluster_discards_a_handled_event_after_a_week_and_keeps_an_unhandled_one()
    {
        await Announce(Handled, Unhandled);
        using var subscription = await Await(Client.SubscribeAsync<Announced>(TestActor));
        await FastForward(TimeSpan.FromDays(7) + TimeSpan.FromSeconds(2));
        Assert.Contains(Handled, await BackUp());

        await Advance(Minute);

        Assert.DoesNotContain(Handled, await BackUp());
        Assert.Contains(Unhandled, await BackUp());
        await CompactLogs();
        var snapshots = Members.SelectMany(server => Directory.GetFiles(SnapshotFolder(server), "*.snapshot")).Select(File.ReadAllText);
        Assert.Equal(Enumerable.Repeat((false, true), 6), snapshots.Select(text => (text.Contains(Handled), text.Contains(Unhandled))));
        await Announce("next");
        Assert.Equal(3, (await ExpectMsgAsync<Published<Announced>>()).Position);
    }

    Task IRaftEventHandler<Announced>.HandleAsync(Published<Announced> published, CancellationToken cancellationToken) =>
        published.Event.Text == Handled ? Task.CompletedTask : new TaskCompletionSource().Task.WaitAsync(cancellationToken);

    private async Task<string> BackUp()
    {
        using var file = new MemoryStream();
        await Await(Client.BackupAsync(file, AddressOf(await AwaitLeader())));
        return Encoding.UTF8.GetString(file.ToArray());
    }
}
