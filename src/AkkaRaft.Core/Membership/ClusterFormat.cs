namespace AkkaRaft.Core.Membership;

/// <summary>
/// The formats of a cluster. A format says which entries, messages and stored forms its servers may use, and by which rules they apply
/// entries. It is part of the <see cref="ClusterConfiguration"/>, so it changes at one point in the log, and only once every member reads
/// the new one. Until then a member can go back to its former build. etcd calls this the cluster version.
/// </summary>
/// <remarks>Anything that an earlier build would refuse or misread needs a new <see cref="Latest"/>, and waits for it.</remarks>
internal static class ClusterFormat
{
    /// <summary>The oldest format that runs together with this build. A message or a record that names no format has this one.</summary>
    public const int Base = 3;

    /// <summary>From this format on, a configuration names its format.</summary>
    public const int Named = 4;

    /// <summary>From this format on, the log has the leader's digests, and a single timer whose command fails fires again.</summary>
    public const int Digests = 5;

    /// <summary>From this format on, an event, a timer or a row that would come back changed fails its command.</summary>
    public const int ExactValues = 5;

    /// <summary>From this format on, a timer has a limit, and so have all timers and events of one command.</summary>
    public const int CommandLimits = 5;

    /// <summary>From this format on, the placement of a restored region says where its backup comes from.</summary>
    public const int Origins = 5;

    /// <summary>A build that reads this format takes large entries and large messages of clients in parts, and sends receipts.</summary>
    public const int Parts = 5;

    /// <summary>From this format on, one command of the key-value store can renew several leases.</summary>
    public const int SharedRenewals = 5;

    /// <summary>From this format on, a restored cluster can hold its event handlers and timers.</summary>
    public const int Holds = 5;

    /// <summary>From this format on, handled events expire by age.</summary>
    public const int EventExpiry = 5;

    /// <summary>The latest format that this build reads.</summary>
    public const int Latest = 5;

    /// <summary>
    /// Returns the format that a build must read to store or follow a configuration. That of a migrated log is below <see cref="Base"/>,
    /// and a build that drops this fact would apply the log by the wrong rules.
    /// </summary>
    public static int NeededFor(ClusterConfiguration configuration) => NeededFor(configuration.Format);

    /// <inheritdoc cref="NeededFor(ClusterConfiguration)" />
    public static int NeededFor(int format) => format == Base ? Base : Math.Max(format, Named);
}
