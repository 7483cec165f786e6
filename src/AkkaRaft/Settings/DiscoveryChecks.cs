using Akka.Configuration;

namespace AkkaRaft.Settings;

internal static class DiscoveryChecks
{
    private const string Setting = "akka-raft.discovery = cluster";
    private const string RolesKey = "akka.cluster.roles";

    public static void CheckProvider(Config config)
    {
        var provider = config.GetString("akka.actor.provider", "local");
        if (!provider.Contains("cluster", StringComparison.OrdinalIgnoreCase))
        {
            throw new RaftConfigurationException(
                "akka.actor.provider", $"'{provider}'", $"it must be 'cluster' for {Setting}, which finds servers through Akka.Cluster");
        }
    }

    public static void CheckServer(SettingsReader reader, RaftSettings settings)
    {
        CheckProvider(reader.Config);
        if (settings.DiscoveryRole.Length == 0)
        {
            throw reader.Wrong("akka-raft.discovery-role", "the role of the nodes that run servers is expected, such as raft");
        }

        var roles = reader.Config.HasPath(RolesKey) ? reader.Config.GetStringList(RolesKey) : [];
        if (!roles.Contains(settings.DiscoveryRole))
        {
            throw new RaftConfigurationException(
                RolesKey,
                $"[{string.Join(", ", roles)}]",
                $"it must have '{settings.DiscoveryRole}' (akka-raft.discovery-role): the other servers find this one by that role");
        }

        if (settings.Members.FirstOrDefault(member => member.Address.Length > 0) is { } located)
        {
            throw reader.Wrong(
                "akka-raft.members", $"with {Setting} it must list only ids, such as [node1, node2, node3]; {located.Id} has an address");
        }
    }
}
