using Akka.Hosting;
using AkkaRaft.Hosting;
using AkkaRaft.Soak.Load;
using AkkaRaft.Soak.Nodes;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaRaft.Soak.Subjects;

/// <summary>Hosts with a <see cref="Ledger"/> whose rows are on disk, and an application with a <see cref="RaftClient"/>.</summary>
internal sealed class GroupSubject(Cluster cluster) : SingleGroupSubject(cluster)
{
    protected override RaftClient Client => Services.GetRequiredService<RaftClient>();

    private LedgerClient Ledger =>
        new(Cluster, (_, command) => Client.ProposeAsync(command), (_, query) => QueryAsync(query), ["the group"]);

    public override Task FollowAsync(Action<string, Content> onChange, CancellationToken stop) =>
        LedgerClient.FollowAsync(Client, AnyMember, TimeSpan.FromSeconds(3), onChange, stop);

    public override Task<bool> SendCostlyAsync(int number) => Ledger.SendCostlyAsync(number);

    public override Task StartTimersAsync() => Ledger.StartTimersAsync();

    public override Task AwaitTimersAsync() => Ledger.AwaitTimersAsync();

    protected override void Configure(AkkaConfigurationBuilder akka) => akka.WithRaftClient(AddContacts);

    protected override void AddServices(IServiceCollection services) => services.AddRaftClient();

    protected override Task<Reply> ExecuteAsync(Request request) => Ledger.ExecuteAsync(request);

    /// <summary>Half of the reads go to a random member, so that the followers' states are checked too.</summary>
    private Task<Content> QueryAsync(LedgerQuery query) =>
        Random.Shared.Next(2) == 0 ? Client.QueryAsync(query) : Client.QueryAsync(query, Consistency.LinearizableLocal, AnyMember());

    private string AnyMember()
    {
        // A request to a dead member waits for its timeout. If half of the reads did that, the load would almost end.
        return Cluster.Members.Shuffle().OrderBy(node => node.ProcessId is null).First().Address;
    }
}
