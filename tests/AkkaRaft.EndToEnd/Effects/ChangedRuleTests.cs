using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaRaft.Core;
using AkkaRaft.EndToEnd.Operators;
using AkkaRaft.Hosting;
using AkkaRaft.Node.Connection;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Effects;

/// <summary>Three processes get other rules without a new version. Each test follows the advice to its end.</summary>
[Trait("Lane", "nightly-throwing")]
public sealed class ChangedRuleTests : IAsyncLifetime, IDisposable
{
    private static readonly int[] All = [0, 1, 2];
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    private readonly TemporaryFolder _folder = new();
    private readonly int _firstPort = Ports.Row(3);
    private readonly RunningProgram?[] _hosts = new RunningProgram?[3];
    private readonly string[] _contacts;
    private readonly TestHost _clientHost;

    public ChangedRuleTests()
    {
        _contacts = [.. Enumerable.Range(_firstPort, 3).Select(port => $"akka.tcp://{AccountHostCommand.SystemName}@127.0.0.1:{port}")];
        _clientHost = new TestHost(akka => akka
            .AddHocon("akka.loglevel = off, akka-raft.client.timeout = 60s", HoconAddMode.Prepend)
            .WithRemoting("127.0.0.1", 0)
            .WithRaftClient(client => Array.ForEach(_contacts, client.ContactPoints.Add)));
    }

    private RaftClient Client => _clientHost.Client;

    public Task InitializeAsync() => _clientHost.StartAsync();

    public Task DisposeAsync() => _clientHost.DisposeAsync().AsTask();

    public void Dispose()
    {
        Array.ForEach(All, Kill);
        _folder.Dispose();
    }

    [Fact]
    public async Task After_a_graceful_stop_of_all_nodes_a_fee_applies_only_from_then_on()
    {
        await StartAndPayAsync();

        await Task.WhenAll(All.Select(StopAsync));
        Array.ForEach(All, node => Start(node, fee: 1));

        Assert.Equal(1000, await Client.QueryAsync(new GetTotal()));
        Assert.Equal(1099, await Client.ProposeAsync(new PayIn(100)));
        await AssertAllHaveAsync(1099);
    }

    [Fact]
    public async Task After_a_kill_of_all_nodes_a_fee_halts_them_until_the_former_rule_is_back()
    {
        await StartAndPayAsync();
        await Eventually.IsTrueAsync("the regular digest on all nodes", HaveDigestAsync, Timeout);

        Array.ForEach(All, Kill);
        Array.ForEach(All, node => Start(node, fee: 1));

        var refused = await Assert.ThrowsAsync<QueryFailedException>(() => Client.QueryAsync(new GetTotal()));
        Assert.Contains("Restart all servers with the former build and settings", refused.Message);
        await Task.WhenAll(All.Select(StopAsync));
        Array.ForEach(All, node => Start(node));
        await AssertAllHaveAsync(1000);
    }

    [Fact]
    public async Task In_a_rolling_deployment_of_a_fee_no_client_sees_another_balance()
    {
        await StartAndPayAsync();
        await Client.TransferLeadershipAsync(new ServerId("node2"));

        foreach (var node in All[..2])
        {
            await StopAsync(node);
            Start(node, fee: 1);
            await UntilAsync(node, status => status.Leader is not null);
            Assert.Equal(1100 + (100 * node), await Client.ProposeAsync(new PayIn(100)));
        }

        await StopAsync(2);
        await UntilAsync(0, status => status.StateMachineFailure is { IsDivergence: true });
        Start(2, fee: 1);

        await AssertAllHaveAsync(1200);
    }

    [Fact]
    public async Task A_node_with_another_setting_stays_halted_until_an_operator_follows_its_advice()
    {
        Array.ForEach(All, node => Start(node, fee: node == 2 ? 1 : 0));
        await Client.WhenReadyAsync().WaitAsync(Timeout);
        await UntilAsync(0, status => status.Leader is not null && status.Format == status.LatestFormat);
        await Client.TransferLeadershipAsync(new ServerId("node0"));
        await Client.ProposeAsync(new PayIn(100));

        // A snapshot from before the next digest has the difference, so the right setting alone does not help.
        await Client.QueryAsync(new GetTotal(), Consistency.LinearizableLocal, _contacts[2]);
        await Client.TakeSnapshotAsync(_contacts[2]);
        await StopAsync(2);
        Start(2);
        var halted = await UntilAsync(2, status => status.StateMachineFailure is { AppliedBy.Count: 2 });
        await Advice.FollowAsync($"{halted.StateMachineFailure}", "resync");

        await AssertAllHaveAsync(100);
    }

    [Fact]
    public async Task A_command_that_only_a_dead_leader_could_apply_halts_the_others_until_it_is_back()
    {
        Array.ForEach(All, node => Start(node, currency: node == 0 ? "CHF" : "none"));
        await Client.ProposeAsync(new PayIn(50));
        await UntilAsync(0, status => status.Leader is not null);
        await Client.TransferLeadershipAsync(new ServerId("node0"));

        Assert.Equal(1050, await Client.ProposeAsync(new PayIn(1000, "CHF")));
        Kill(0);

        var refused = await Assert.ThrowsAsync<QueryFailedException>(() => Client.QueryAsync(new GetTotal()));
        Assert.Equal(RejectionReason.StateMachineHalted, refused.Reason);
        Start(0, currency: "CHF");
        var halted = await UntilAsync(1, status => status.StateMachineFailure is { AppliedBy.Count: 1 });
        Assert.Contains("Restart this server with the same build and settings", $"{halted.StateMachineFailure}");
        foreach (var node in All[1..])
        {
            await StopAsync(node);
            Start(node, currency: "CHF");
        }

        await AssertAllHaveAsync(1050);
    }

    [Fact]
    [RunsAdvice("StateMachineFailure: skip")]
    public async Task A_command_of_a_leader_that_is_gone_for_good_halts_the_others_until_an_operator_follows_the_advice()
    {
        Array.ForEach(All, node => Start(node, currency: node == 0 ? Account.FatalCurrency : "none"));
        await Client.ProposeAsync(new PayIn(50));
        await UntilAsync(0, status => status.Leader is not null);
        await Client.TransferLeadershipAsync(new ServerId("node0"));

        await Assert.ThrowsAsync<ProposalIndeterminateException>(() => Client.ProposeAsync(new PayIn(1000, Account.FatalCurrency)));
        await UntilAsync(1, status => status.StateMachineFailure is not null);
        await Client.RemoveMemberAsync(new ServerId("node0"));
        var halted = await UntilAsync(1, status => status.StateMachineFailure is { Members: 2, Servers.Count: 2 });
        Assert.Contains(" --all", Advice.In($"{halted.StateMachineFailure}", "skip"));
        await Advice.FollowAsync($"{halted.StateMachineFailure}", "skip");

        await UntilAsync(1, status => status.StateMachineFailure is null);
        await UntilAsync(2, status => status.StateMachineFailure is null);
        Assert.Equal(150, await Client.ProposeAsync(new PayIn(100)));
    }

    private async Task StartAndPayAsync()
    {
        Array.ForEach(All, node => Start(node));
        await Task.WhenAll(All.Select(node => UntilAsync(node, status => status.Leader is not null)));
        for (var i = 0; i < 10; i++)
        {
            await Client.ProposeAsync(new PayIn(100));
        }
    }

    private async Task<bool> HaveDigestAsync()
    {
        var statuses = await Task.WhenAll(_contacts.Select(contact => StatusReport.AskAsync(Client, contact, withDigest: true)));
        return statuses.All(status => status is { Digest: not null } && status.LastApplied > status.DigestIndex);
    }

    private async Task AssertAllHaveAsync(int total)
    {
        foreach (var node in All)
        {
            await UntilAsync(node, status => status is { Leader: not null, Problems: [], UnappliedEntries: 0 });
            Assert.Equal(total, await Client.QueryAsync(new GetTotal(), Consistency.LinearizableLocal, _contacts[node]));
        }
    }

    private Task<RaftStatus> UntilAsync(int node, Func<RaftStatus, bool> condition) => Eventually.GetAsync(
        $"the expected status of node{node}",
        async () =>
            await StatusReport.AskAsync(Client, _contacts[node]) is { DownReason: null } status && condition(status) ? status : null,
        Timeout);

    private void Start(int node, int fee = 0, string currency = "none") => _hosts[node] = new RunningProgram(
        _folder.Path,
        ["dotnet", typeof(Account).Assembly.Location, AccountHostCommand.Name, $"{node}", $"{_firstPort}", $"{fee}", currency]);

    private async Task StopAsync(int node)
    {
        Assert.Equal(0, await _hosts[node]!.TerminateAsync());
        Kill(node);
    }

    private void Kill(int node)
    {
        _hosts[node]?.Dispose();
        _hosts[node] = null;
    }
}
