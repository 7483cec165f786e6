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
        var members = reader.Members(MembersKey);
        var protocol = SettingsChecks.ProtocolOf(reader.Config);
        var completed = members
            .Select(member => IsShort(member.Address) ? new RaftMember(member.Id, $"{protocol}://{system.Name}@{member.Address}") : member)
            .ToList();

        // A system without a server gets no cluster id: its name says nothing about the cluster that its clients use.
        var needsClusterId = reader.Text(ClusterKey).Length == 0 && reader.Text("akka-raft.server-id").Length > 0;

        // Akka.Hosting selects the provider with a setup, which leaves the configuration unchanged.
        return new HoconLines()
            .Add("akka.actor.provider", system.Settings.ProviderClass)
            .Add(ClusterKey, needsClusterId ? system.Name : null)
            .Add(MembersKey, completed.SequenceEqual(members) ? null : completed)
            .ToConfig().WithFallback(system.Settings.Config);
    }

    /// <summary>Whether an address has the form <c>host:port</c>.</summary>
    public static bool IsShort(string address) => address.Contains(':') && !address.Contains('/') && !address.Contains('@');
}
