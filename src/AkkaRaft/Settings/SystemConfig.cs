using Akka.Actor;
using Akka.Configuration;

namespace AkkaRaft.Settings;

/// <summary>Fills in the settings that depend on the running actor system: provider, cluster id and full member addresses.</summary>
internal static class SystemConfig
{
    private const string ClusterKey = "akka-raft.cluster-id";
    private const string ServerKey = "akka-raft.server-id";
    private const string MembersKey = "akka-raft.members";

    /// <summary>Returns the configuration of the system's default server, or of a named state machine.</summary>
    public static Config Of(ActorSystem system, string? name = null)
    {
        var reader = SettingsReader.WithDefaults(system.Settings.Config);

        // Only a server uses the system's name as its default cluster id. A client's system can have any name.
        var isServer = reader.Text(ServerKey).Length > 0 || reader.Config.HasPath($"{NamedSettings.SectionOf(name)}.server-id");
        var needsClusterId = isServer && reader.Text(ClusterKey).Length == 0;

        // Copy the provider into the configuration, because Akka.Hosting sets it through a Setup object instead of HOCON.
        // See tests/Upstream/akka-hosting-provider-is-not-in-the-configuration.sh.
        var config = new HoconLines()
            .Add("akka.actor.provider", system.Settings.ProviderClass)
            .Add(ClusterKey, needsClusterId ? system.Name : null)
            .ToConfig().WithFallback(system.Settings.Config);
        return WithFullAddresses(name is null ? config : NamedSettings.Of(config, name), system.Name, name);
    }

    /// <summary>Completes each member address of the form <c>host:port</c> with the protocol and the system's name.</summary>
    public static Config WithFullAddresses(Config config, string systemName, string? name = null)
    {
        var reader = new SettingsReader(config.WithFallback(Raft.DefaultConfig));
        var members = reader.Members(MembersKey);
        if (!members.Any(member => IsShort(member.Address)))
        {
            return config;
        }

        var prefix = $"{SettingsChecks.ProtocolOf(reader.Config)}://{systemName}@";
        var completed = members.Select(member =>
            IsShort(member.Address) ? member with { Address = NamedSettings.WithPath(prefix + member.Address, name) } : member);
        return new HoconLines().Add(MembersKey, completed).ToConfig().WithFallback(config);
    }

    /// <summary>Whether an address has the form <c>host:port</c>.</summary>
    public static bool IsShort(string address) => address.Contains(':') && !address.Contains('/') && !address.Contains('@');
}
