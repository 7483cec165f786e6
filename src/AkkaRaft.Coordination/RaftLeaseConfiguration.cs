using Akka.Configuration;
using AkkaRaft.KeyValue;

namespace AkkaRaft.Coordination;

/// <summary>The configuration of actor systems that use <see cref="RaftLease"/>.</summary>
public static class RaftLeaseConfiguration
{
    private static readonly Lazy<Config> Default = new(() =>
        ConfigurationFactory.FromResource("AkkaRaft.Coordination.reference.conf", typeof(RaftLease).Assembly)
            .WithFallback(KeyValueConfiguration.DefaultConfig));

    /// <summary>The section <c>akka.coordination.lease.raft</c> plus <see cref="KeyValueConfiguration.DefaultConfig"/>.</summary>
    public static Config DefaultConfig => Default.Value;

    /// <summary>Adds <see cref="DefaultConfig"/> as a fallback.</summary>
    public static Config WithRaftLease(this Config config)
    {
        ArgumentNullException.ThrowIfNull(config);
        return config.WithFallback(DefaultConfig);
    }
}
