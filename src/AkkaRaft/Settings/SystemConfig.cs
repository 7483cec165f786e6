using Akka.Actor;
using Akka.Configuration;

namespace AkkaRaft.Settings;

/// <summary>Fills in the settings that depend on the running actor system: provider, cluster id and full member addresses.</summary>
internal static class SystemConfig
{
    private const string ClusterKey = "akka-raft.cluster-id";
    private const string MembersKey = "akka-raft.members";

    public static Config Of(ActorSystem system)
    {
        var reader = new SettingsReader(system.Settings.Config.WithFallback(Raft.DefaultConfig));

        // Only a server uses the system's name as its default cluster id. A client's system can have any name.
        var needsClusterId = reader.Text(ClusterKey).Length == 0 && reader.Text("akka-raft.server-id").Length > 0;

        // Copy the provider into the configuration, because Akka.Hosting sets it through a Setup object instead of HOCON.
        return new HoconLines()
            .Add("akka.actor.provider", system.Settings.ProviderClass)
            .Add(ClusterKey, needsClusterId ? system.Name : null)
            .ToConfig().WithFallback(WithFullAddresses(system.Settings.Config, system.Name));
    }

    /// <summary>Completes each member address of the form <c>host:port</c> with the protocol and the system's name.</summary>
    public static Config WithFullAddresses(Config config, string systemName)
    {
        var reader = new SettingsReader(config.WithFallback(Raft.DefaultConfig));
        var members = reader.Members(MembersKey);
        if (!members.Any(member => IsShort(member.Address)))
        {
            return config;
        }

        var prefix = $"{SettingsChecks.ProtocolOf(reader.Config)}://{systemName}@";
        var completed = members.Select(member => IsShort(member.Address) ? member with { Address = prefix + member.Address } : member);
        return new HoconLines().Add(MembersKey, completed).ToConfig().WithFallback(config);
    }

    /// <summary>Whether an address has the form <c>host:port</c>.</summary>
    public static bool IsShort(string address) => address.Contains(':') && !address.Contains('/') && !address.Contains('@');
}
