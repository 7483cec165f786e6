using System.Text;
using Akka.Actor;
using Akka.Configuration;
using Akka.Coordination;
using AkkaRaft.KeyValue;
using AkkaRaft.Peers;
using AkkaRaft.Settings;

namespace AkkaRaft.Coordination;

internal sealed record RaftLeaseSettings
{
    private const string SerializerKey = "akka.actor.serializers.akkaraft-key-value";
    private static readonly TimeSpan MinTimeToLive = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxTimeToLive = TimeSpan.FromDays(365);

    public required string Key { get; init; }

    public required string Owner { get; init; }

    public required TimeSpan TimeToLive { get; init; }

    /// <summary>Shorter than the cluster's time to live, because the holder's clock may be slow.</summary>
    public required TimeSpan LocalTimeToLive { get; init; }

    public required TimeSpan RenewalInterval { get; init; }

    public required TimeSpan OperationTimeout { get; init; }

    public required IReadOnlyList<string> ContactPoints { get; init; }

    public required RaftClientSettings Client { get; init; }

    public static RaftLeaseSettings From(LeaseSettings settings, Config system)
    {
        var section = new Section(settings.LeaseConfig, system);
        if (!system.HasPath(SerializerKey))
        {
            throw new RaftConfigurationException(
                SerializerKey, "missing", "add the lease defaults with config.WithRaftLease()");
        }

        var times = settings.TimeoutSettings;
        if (times.HeartbeatTimeout < MinTimeToLive || times.HeartbeatTimeout > MaxTimeToLive)
        {
            throw section.Wrong("heartbeat-timeout", "a duration from 1s to 365d is expected, such as 15s");
        }

        var local = times.HeartbeatTimeout * (1 - section.Drift());
        if (times.HeartbeatInterval <= TimeSpan.Zero || times.HeartbeatInterval > local / 2)
        {
            throw section.Wrong(
                "heartbeat-interval",
                $"a duration up to {SettingsReader.ToText(local / 2)} is expected, half of heartbeat-timeout less max-clock-drift");
        }

        if (times.OperationTimeout <= TimeSpan.Zero)
        {
            throw section.Wrong("lease-operation-timeout", "a duration above zero is expected, such as 5s");
        }

        var contacts = section.ContactPoints();
        var client = RaftClientSettings.From(system);
        return new RaftLeaseSettings
        {
            Key = section.KeyOf(settings.LeaseName),
            Owner = settings.OwnerName,
            TimeToLive = times.HeartbeatTimeout,
            LocalTimeToLive = local,
            RenewalInterval = times.HeartbeatInterval,
            OperationTimeout = times.OperationTimeout.ForTimer(),
            ContactPoints = contacts.Count > 0 ? contacts : section.Members(),
            Client = client with
            {
                // A system that runs a server uses that server's cluster id.
                ClusterId = client.ClusterId.Length > 0 || contacts.Count > 0
                    ? client.ClusterId
                    : system.GetString("akka-raft.cluster-id", ""),

                // Requests time out before the operation does, so that their error can be reported.
                Timeout = times.OperationTimeout / 2 is var half && half < client.Timeout ? half : client.Timeout,
            },
        };
    }

    /// <summary>The lease's section. Akka.NET does not pass its path.</summary>
    private sealed class Section(Config lease, Config system)
    {
        public double Drift()
        {
            const string expected = "a number from 0 to 0.5 is expected";
            try
            {
                var drift = lease.HasPath("max-clock-drift") ? lease.GetDouble("max-clock-drift") : LeaseRenewal.DefaultMaxClockDrift;
                return drift is >= 0 and <= 0.5 ? drift : throw Wrong("max-clock-drift", expected);
            }
            catch (Exception cause) when (cause is FormatException or OverflowException)
            {
                throw Wrong("max-clock-drift", expected, cause);
            }
        }

        public IReadOnlyList<string> ContactPoints()
        {
            const string expected = "a list of addresses is expected, such as [\"akka.tcp://app@10.0.0.1:5001\"]";
            string[] contacts;
            try
            {
                contacts = lease.HasPath("contact-points") ? [.. lease.GetStringList("contact-points")] : [];
            }
            catch (Exception cause) when (cause is not RaftConfigurationException)
            {
                throw Wrong("contact-points", expected, cause);
            }

            return contacts.FirstOrDefault(contact => !IsAddress(contact)) is { } wrong
                ? throw new RaftConfigurationException(PathOf("contact-points"), $"'{wrong}'", expected)
                : contacts;
        }

        public IReadOnlyList<string> Members()
        {
            var reader = new SettingsReader(system.WithFallback(Raft.DefaultConfig));
            if (reader.Choice("akka-raft.discovery") == "cluster")
            {
                // The client finds the servers by itself.
                return [];
            }

            var members = reader.Members("akka-raft.members");
            return members.Count > 0
                ? [.. members.Select(member => member.ContactPath)]
                : throw Wrong(
                    "contact-points",
                    "the addresses of Raft servers are expected, such as [\"akka.tcp://app@10.0.0.1:5001\"]; akka-raft.members has none");
        }

        public string KeyOf(string leaseName)
        {
            var key = lease.GetString("key-prefix", "akka-lease/") + leaseName;
            try
            {
                new UTF8Encoding(false, throwOnInvalidBytes: true).GetByteCount(key);
                return key;
            }
            catch (EncoderFallbackException cause)
            {
                throw new RaftConfigurationException(PathOf("key-prefix") + " and the lease's name", $"'{key}'", "text is expected", cause);
            }
        }

        public RaftConfigurationException Wrong(string key, string expected, Exception? cause = null) =>
            new(PathOf(key), Raw(lease, key) is { } raw ? $"'{raw}'" : "missing", expected, cause);

        private static bool IsAddress(string contact) =>
            ActorPath.TryParse(NodeAddress.Normal(new RaftMember(default, contact).ContactPath), out _);

        private string PathOf(string key)
        {
            var usual = $"{RaftLease.ConfigPath}.{key}";
            return Raw(lease, key) == Raw(system, usual) ? usual : $"{key} of the lease's section";
        }

        private static string? Raw(Config config, string key) => config.HasPath(key) && config.GetValue(key) is { } value
            ? value.IsString() ? value.GetString()
                : value.IsObject() ? value.ToString() : $"[{string.Join(", ", config.GetStringList(key))}]"
            : null;
    }
}
