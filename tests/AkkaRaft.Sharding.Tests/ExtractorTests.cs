using System.Globalization;
using Akka.Cluster.Sharding;
using AkkaRaft.Testing;

namespace AkkaRaft.Sharding.Tests;

/// <summary>A node whose extractor has the right number of shards, but maps ids to other groups, gets no entity.</summary>
[Trait("Lane", "nightly-repairs")]
public sealed class ExtractorTests
{
    private const int Groups = 2;

    [Fact]
    public async Task Nodes_that_disagree_on_the_group_of_an_id_form_no_region()
    {
        await using var cluster = ClusterWith(salt: 0);
        await cluster.LaunchAsync(1);
        await cluster.LaunchAsync(2);
        cluster.Extractor = new Salted(1);
        await cluster.LaunchAsync(3);

        var status = await cluster.AwaitAsync(1, "a verdict", status => status.WaitReason?.Contains("same extractor") != false);

        Assert.Contains($"the extractor of {AddressOf(cluster, 3)} maps the id", status.WaitReason);
        Assert.Contains("GetHashCode", status.WaitReason);
        await cluster.AwaitLogAsync("Give all nodes the same extractor");
    }

    [Fact]
    public async Task Another_mapping_is_refused_by_an_old_node_by_a_new_one_and_by_a_restore()
    {
        const string refusal = "The extractor of 'wallets' is not the one that the region was formed with";
        await using var cluster = ClusterWith(salt: 0);
        await cluster.StartAsync(1, 2, 3);
        await cluster.DepositEverywhereAsync(1);
        var backup = await cluster.BackUpAsync(1);
        await cluster.KillAsync(3);
        cluster.Extractor = new Salted(1);

        Assert.Contains(refusal, await cluster.RefusalAsync(3));
        await cluster.LaunchAsync(4);
        Assert.Equal(1, await cluster.ExitCode.Task.WaitAsync(Eventually.Timeout));
        Assert.Equal(3, (await cluster[1].StatusAsync()).Nodes.Count);
        cluster.Configure += (region, _) => region.RestoreFrom = backup;
        Assert.Contains("it was taken with another extractor", await cluster.RefusalAsync(5));

        cluster.Extractor = new Salted(0);
        await cluster.StartAsync(3);
        Assert.All(await cluster.DepositEverywhereAsync(3), balance => Assert.Equal(2m, balance));
    }

    [Fact]
    public async Task An_extractor_may_refuse_most_ids_and_accept_more_of_them_later()
    {
        await using var cluster = ClusterWith(salt: 0);
        cluster.Extractor = new Salted(0) { TakesOnlyNumbers = true };
        await cluster.StartAsync(1, 2, 3);
        await cluster[1].ProposeAsync("7", new Deposit(1m));
        await cluster.KillAsync(3);

        cluster.Extractor = new Salted(1) { TakesOnlyNumbers = true };
        Assert.Contains("maps the id", await cluster.RefusalAsync(3));
        cluster.Extractor = new Salted(0);
        await cluster.StartAsync(3);

        Assert.Equal(2m, await cluster[3].ProposeAsync("7", new Deposit(1m)));
    }

    private static RegionCluster ClusterWith(int salt) =>
        new() { Extractor = new Salted(salt), Configure = (region, _) => region.Groups = Groups };

    private static string AddressOf(RegionCluster cluster, int node) => $"akka.tcp://app@127.0.0.1:{cluster.Hosts.PortOf(node)}";

    /// <summary>The salt stands for the seed of <see cref="string.GetHashCode()"/>, which differs in each process.</summary>
    private sealed class Salted(int salt) : IMessageExtractor
    {
        public bool TakesOnlyNumbers { get; init; }

        public string? EntityId(object message) => null;

        public object EntityMessage(object message) => message;

        public string ShardId(object message) => throw new NotSupportedException();

        public string ShardId(string entityId, object? messageHint = null)
        {
            if (TakesOnlyNumbers)
            {
                long.Parse(entityId, CultureInfo.InvariantCulture);
            }

            return $"{(entityId.Sum(letter => letter) + salt) % Groups}";
        }
    }
}
