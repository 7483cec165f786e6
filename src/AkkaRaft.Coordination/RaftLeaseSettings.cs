using Akka.Actor;
using Akka.Configuration;
using Akka.Coordination;
using AkkaRaft.KeyValue;
using AkkaRaft.Messages;
using AkkaRaft.Settings;

namespace AkkaRaft.Coordination;

/// <summary>The checked settings of one lease, from its section and from the actor system's configuration.</summary>
internal sealed class RaftLeaseSettings
{
    private const string Example = "such as [\"akka.tcp://app@10.0.0.1:5001\"]";

    /// <param name="settings">What Akka.NET has read from the lease's section.</param>
    /// <param name="config">The system's configuration, with the store's settings under <c>akka-raft</c>.</param>
    /// <param name="store">The result of <see cref="StoreNameOf"/>.</param>
    public RaftLeaseSettings(LeaseSettings settings, Config config, string? store = null)
    {
        const string serializerKey = "akka.actor.serializers.akkaraft-key-value";
        var system = new SettingsReader(config.WithFallback(Raft.DefaultConfig));
        system.Require(config.HasPath(serializerKey), serializerKey, "leases need it. Add it with config.WithRaftLease()");
        var section = settings.LeaseConfig.WithFallback(RaftLeaseConfiguration.DefaultConfig.GetConfig(RaftLease.ConfigPath));
        var lease = new SettingsReader(section, PathOf);

        Owner = settings.OwnerName;
        User = lease.Text("user");
        Password = lease.Text("password");
        lease.Require(User.Length > 0 || Password.Length == 0, "user", "a name is expected, because a password is set");
        Key = lease.Text("key-prefix") + settings.LeaseName;
        if (!StoredText.IsValid(Key))
        {
            throw new RaftConfigurationException($"{PathOf("key-prefix")} and the lease's name", $"'{Key}'", "Unicode text is expected");
        }

        TimeToLive = settings.TimeoutSettings.HeartbeatTimeout;
        lease.Require(TimeToLive is { TotalSeconds: >= 1, TotalDays: <= 365 }, "heartbeat-timeout", "1s to 365d is expected, such as 15s");
        LocalTimeToLive = TimeToLive * (1 - lease.Fraction("max-clock-drift", max: 0.5));
        RenewalInterval = settings.TimeoutSettings.HeartbeatInterval;
        lease.Require(
            RenewalInterval > TimeSpan.Zero && RenewalInterval <= LocalTimeToLive / 2,
            "heartbeat-interval",
            $"a duration up to {SettingsReader.ToText(LocalTimeToLive / 2)} is expected (heartbeat-timeout * (1 - max-clock-drift) / 2)");
        OperationTimeout = settings.TimeoutSettings.OperationTimeout.ForTimer();
        lease.Require(OperationTimeout > TimeSpan.Zero, "lease-operation-timeout", "a duration above zero is expected, such as 5s");

        const string expected = $"a list of addresses is expected, {Example}";
        lease.Require(section.GetString("contact-points") is null or "", "contact-points", expected);
        var contacts = lease.Read("contact-points", () => section.GetStringList("contact-points").ToArray(), expected);
        if (contacts.FirstOrDefault(contact => !IsAddress(contact)) is { } wrong)
        {
            throw new RaftConfigurationException(PathOf("contact-points"), $"'{wrong}'", expected);
        }

        // With discovery, the client finds the servers by itself.
        var usesMembers = contacts.Length == 0 && system.Choice("akka-raft.discovery") != "cluster";
        ContactPoints = usesMembers ? MemberPaths() : contacts;
        var client = RaftClientSettings.From(config);
        Client = client with
        {
            StateMachine = store,

            // A system that runs a server uses that server's cluster id.
            ClusterId = client.ClusterId.Length > 0 || contacts.Length > 0 ? client.ClusterId : system.Text("akka-raft.cluster-id"),

            // Use a request timeout below lease-operation-timeout, so that a timed-out Acquire or Release can report the last failure.
            Timeout = OperationTimeout / 2 < client.Timeout ? OperationTimeout / 2 : client.Timeout,
        };

        string[] MemberPaths() => system.Members("akka-raft.members") is { Count: > 0 } members
            ? members.Select(member => member.ContactPath).ToArray()
            : throw new RaftConfigurationException(
                PathOf("contact-points"), "'[]'", $"the lease needs server addresses, {Example}, and akka-raft.members has none");

        // Returns a setting's path for error messages. Akka.NET does not say which section is in use, so assume the default section if the
        // setting has the same value there.
        string PathOf(string key) => SettingsReader.Quote(section, key) == SettingsReader.Quote(config, $"{RaftLease.ConfigPath}.{key}")
            ? $"{RaftLease.ConfigPath}.{key}"
            : $"{key} of the lease's section";
    }

    public string Key { get; }

    public string Owner { get; }

    /// <summary>The user who logs in to the store. Empty without authentication.</summary>
    public string User { get; }

    public string Password { get; }

    public TimeSpan TimeToLive { get; }

    /// <summary>The time to live that the holder assumes. It is less than <c>TimeToLive</c> to allow for a slow clock.</summary>
    public TimeSpan LocalTimeToLive { get; }

    public TimeSpan RenewalInterval { get; }

    public TimeSpan OperationTimeout { get; }

    public IReadOnlyList<string> ContactPoints { get; }

    public RaftClientSettings Client { get; }

    /// <summary>Returns the store's name in its hosts, or null if it is their default state machine.</summary>
    public static string? StoreNameOf(LeaseSettings settings, Config config)
    {
        var section = settings.LeaseConfig;
        if (new SettingsReader(section).OptionalText("state-machine") is { Length: > 0 } name)
        {
            return NamedSettings.WhyInvalid(name) is null
                ? name
                : throw new RaftConfigurationException(
                    $"{RaftLease.ConfigPath}.state-machine", $"'{name}'", "a name such as key-value-store is expected");
        }

        // Contact points may lead to other hosts, where the store has another name.
        var hasContacts = section.HasPath("contact-points") && section.GetValue("contact-points").GetArray().Count > 0;
        return hasContacts ? null : config.GetString(NamedSettings.NameKeyOf(typeof(KeyValueStore)));
    }

    private static bool IsAddress(string contact) =>
        ActorPath.TryParse(NodeAddress.Normal(new RaftMember(default, contact).ContactPath), out _);
}
