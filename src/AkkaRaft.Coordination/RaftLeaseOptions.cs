using Akka.Actor.Setup;
using Akka.Hosting;
using Akka.Hosting.Coordination;
using AkkaRaft.Diagnostics;
using AkkaRaft.Settings;

namespace AkkaRaft.Coordination;

/// <summary>A Raft-backed <c>LeaseImplementation</c> for Akka.Cluster.Hosting. These options take precedence over HOCON.</summary>
public sealed class RaftLeaseOptions : LeaseOptionBase, IRaftOptions
{
    /// <summary><c>contact-points</c>: server addresses. Defaults to <c>akka-raft.members</c>.</summary>
    public IList<string> ContactPoints { get; } = [];

    /// <summary>
    /// <c>state-machine</c>: the store's name, if it is not the default state machine of its hosts. It is needed only together with
    /// <see cref="ContactPoints"/>, or on a node that does not run the store.
    /// </summary>
    public string? StateMachine { get; set; }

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
        var own = new HoconLines(nameof(RaftLeaseOptions))
            .Add($"{ConfigPath}.contact-points", ContactPoints)
            .Add($"{ConfigPath}.state-machine", StateMachine)
            .Add($"{ConfigPath}.heartbeat-timeout", TimeToLive)
            .Add($"{ConfigPath}.heartbeat-interval", RenewalInterval)
            .Add($"{ConfigPath}.lease-operation-timeout", OperationTimeout)
            .Add($"{ConfigPath}.max-clock-drift", MaxClockDrift);
        builder.AddHocon(own.ToConfig(), HoconAddMode.Prepend);
        var defaults = DefaultValue.Yielding(RaftLeaseConfiguration.DefaultConfig, () => builder.Configuration.Value);
        builder.AddHocon(defaults, HoconAddMode.Append);
        builder.WithActors((system, _) => ChangedSettings.LogOnce(system));
    }
}
