using System.Reflection;
using Akka.Actor;
using Akka.Configuration;
using Akka.Coordination;
using AkkaRaft.Coordination;
using AkkaRaft.KeyValue;

namespace AkkaRaft.Tests.Coordination;

/// <summary>Leases that Akka.NET creates from a configuration, in a system with its own server, in real time.</summary>
public sealed class LeaseSettingsTests
{
    private const string Server =
        """
        akka { stdout-loglevel = OFF, loglevel = OFF }
        akka.persistence.journal.inmem.replay-filter.mode = fail
        akka-raft { cluster-id = embedded, server-id = only, allow-volatile-journal = on, members { only = "akka://app" } }

        """;

    [Fact]
    public async Task A_system_with_a_server_keeps_its_leases_there_without_any_setting()
    {
        using var system = ActorSystem.Create("app", ConfigurationFactory.ParseString(Server).WithRaftLease());
        Raft.Start(system, () => new KeyValueStore());
        var lease = LeaseProvider.Get(system).GetLease("job", RaftLease.ConfigPath, "app@127.0.0.1:5001");

        Assert.True(await lease.Acquire().WaitAsync(TimeSpan.FromSeconds(30)));
        Assert.True(lease.CheckLease());

        using var store = KeyValueClient.Create(system, "akka://app");
        Assert.Equal("app@127.0.0.1:5001", (await store.GetAsync("akka-lease/job"))?.Value.Text);
        await system.Terminate();
        Assert.False(lease.CheckLease());
    }

    [Fact]
    public void A_lease_of_one_name_section_and_owner_is_one_object_and_leases_share_a_client()
    {
        using var system = ActorSystem.Create("app", ConfigurationFactory.ParseString(Server).WithRaftLease());
        var provider = LeaseProvider.Get(system);
        var first = (RaftLease)provider.GetLease("job", RaftLease.ConfigPath, "owner");
        var other = (RaftLease)provider.GetLease("other", RaftLease.ConfigPath, "owner");

        Assert.Same(first, provider.GetLease("job", RaftLease.ConfigPath, "owner"));
        Assert.Same(first.Client, other.Client);
    }

    [Theory]
    [InlineData("heartbeat-timeout = 100ms, heartbeat-interval = 10ms", "heartbeat-timeout", "'100ms'", "1s to 365d")]
    [InlineData("heartbeat-interval = 7s", "heartbeat-interval", "'7s'", "up to 6.75s")]
    [InlineData("heartbeat-interval = 0s", "heartbeat-interval", "'0s'", "up to 6.75s")]
    [InlineData("lease-operation-timeout = 0s", "lease-operation-timeout", "'0s'", "above zero")]
    [InlineData("max-clock-drift = 0.6", "max-clock-drift", "'0.6'", "from 0 to 0.5")]
    [InlineData("max-clock-drift = little", "max-clock-drift", "'little'", "from 0 to 0.5")]
    [InlineData("contact-points = [\"10.0.0.1:5001\"]", "contact-points", "'10.0.0.1:5001'", "akka.tcp://app@10.0.0.1:5001")]
    public void A_wrong_setting_is_refused_with_its_path_its_value_and_what_is_expected(
        string setting, string key, string value, string expected)
    {
        var refusal = Refusal($"{Server}\n{RaftLease.ConfigPath} {{ {setting} }}", RaftLease.ConfigPath);

        Assert.Contains($"{RaftLease.ConfigPath}.{key} is {value}", refusal.Message);
        Assert.Contains(expected, refusal.Message);
    }

    [Fact]
    public void An_error_distinguishes_a_custom_section_from_the_default_one()
    {
        var refusal = Refusal(
            $"{Server}\nmine {{ lease-class = \"AkkaRaft.Coordination.RaftLease, AkkaRaft.Coordination\", max-clock-drift = 2 }}", "mine");

        Assert.StartsWith("max-clock-drift of the lease's section is '2'", refusal.Message);
    }

    [Fact]
    public void A_system_that_knows_no_server_is_refused()
    {
        var refusal = Refusal("akka.loglevel = OFF, akka.stdout-loglevel = OFF", RaftLease.ConfigPath);

        Assert.Contains($"{RaftLease.ConfigPath}.contact-points is '[]'", refusal.Message);
        Assert.Contains("akka-raft.members has none", refusal.Message);
    }

    [Fact]
    public void A_system_without_the_stores_serializer_is_refused()
    {
        var section = RaftLeaseConfiguration.DefaultConfig.GetConfig(RaftLease.ConfigPath);
        using var system = ActorSystem.Create("app", Server);
        var settings = LeaseSettings.Create(section, "job", "a");

        var refusal = Assert.Throws<RaftConfigurationException>(() => new RaftLease(settings, (ExtendedActorSystem)system));

        Assert.Contains("config.WithRaftLease()", refusal.Message);
    }

    [Fact]
    public void A_name_without_UTF8_is_refused()
    {
        using var system = ActorSystem.Create("app", ConfigurationFactory.ParseString(Server).WithRaftLease());

        var refusal = Assert.Throws<TargetInvocationException>(
            () => LeaseProvider.Get(system).GetLease("half \ud800", RaftLease.ConfigPath, "a"));

        Assert.Contains("text is expected", Assert.IsType<RaftConfigurationException>(refusal.InnerException).Message);
    }

    [Fact]
    public async Task A_node_of_an_Akka_Cluster_with_a_wrong_setting_ends_at_its_start()
    {
        using var system = ActorSystem.Create("app", ConfigurationFactory.ParseString(
            """
            akka { stdout-loglevel = OFF, loglevel = OFF, actor.provider = cluster }
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
            akka.cluster {
              downing-provider-class = "Akka.Cluster.SBR.SplitBrainResolverProvider, Akka.Cluster"
              split-brain-resolver.active-strategy = lease-majority
              split-brain-resolver.lease-majority.lease-implementation = akka.coordination.lease.raft
            }
            """).WithRaftLease());

        await system.WhenTerminated.WaitAsync(TimeSpan.FromSeconds(60));
    }

    private static RaftConfigurationException Refusal(string config, string section)
    {
        using var system = ActorSystem.Create("app", ConfigurationFactory.ParseString(config).WithRaftLease());
        var refusal = Assert.Throws<TargetInvocationException>(() => LeaseProvider.Get(system).GetLease("job", section, "a"));
        return Assert.IsType<RaftConfigurationException>(refusal.InnerException);
    }
}
