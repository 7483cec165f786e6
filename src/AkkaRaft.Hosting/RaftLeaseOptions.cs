using Akka.Actor.Setup;
using Akka.Hosting;
using Akka.Hosting.Coordination;
using AkkaRaft.Coordination;
using AkkaRaft.Settings;

namespace AkkaRaft.Hosting;

/// <summary>A Raft-backed <c>LeaseImplementation</c> for Akka.Cluster.Hosting. These options take precedence over HOCON.</summary>
public sealed class RaftLeaseOptions : LeaseOptionBase
{
    /// <summary><c>contact-points</c>: server addresses. Defaults to <c>akka-raft.members</c>.</summary>
    public IList<string> ContactPoints { get; } = [];

    /// <summary><c>heartbeat-timeout</c>: how long another owner waits for a lease whose holder has crashed.</summary>
    public TimeSpan? TimeToLive { get; set; }

    /// <summary><c>heartbeat-interval</c>: how often the holder renews the lease.</summary>
    public TimeSpan? RenewalInterval { get; set; }

    /// <summary><c>lease-operation-timeout</c>: how long an acquire or a release is retried.</summary>
    public TimeSpan? OperationTimeout { get; set; }

    /// <summary><c>max-clock-drift</c>: how much slower than real time this node's clock may run; 0.1 stands for 10%.</summary>
    public double? MaxClockDrift { get; set; }

    /// <inheritdoc />
    public override string ConfigPath => RaftLease.ConfigPath;

    /// <inheritdoc />
    public override Type Class => typeof(RaftLease);

    /// <inheritdoc />
    public override void Apply(AkkaConfigurationBuilder builder, Setup? setup = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        new HoconLines()
            .Add($"{ConfigPath}.contact-points", ContactPoints)
            .Add($"{ConfigPath}.heartbeat-timeout", TimeToLive)
            .Add($"{ConfigPath}.heartbeat-interval", RenewalInterval)
            .Add($"{ConfigPath}.lease-operation-timeout", OperationTimeout)
            .Add($"{ConfigPath}.max-clock-drift", MaxClockDrift)
            .PutInto(builder);
        builder.AddHocon(RaftLeaseConfiguration.DefaultConfig, HoconAddMode.Append);
    }
}
