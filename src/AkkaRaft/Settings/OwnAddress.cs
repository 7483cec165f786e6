using Akka.Actor;
using Akka.Configuration;

namespace AkkaRaft.Settings;

/// <summary>Checks that a server's address in the member list is the one that its actor system advertises.</summary>
internal static class OwnAddress
{
    public static void Check(ActorSystem system, RaftSettings settings)
    {
        var own = ActorPath.Parse(settings.Members.First(member => member.Id == settings.ServerId).ServerPath).Address;
        var actual = ((ExtendedActorSystem)system).Provider.DefaultAddress;
        if (!own.HasGlobalScope || own == actual)
        {
            return;
        }

        var config = system.Settings.Config;
        var cause = KeyOfDifference(config, own, actual);
        var because = cause is null ? "" : $", because {cause} is {SettingsReader.Quote(config, cause)}";
        throw new RaftConfigurationException(
            "akka-raft.members",
            $"'{own}' for {settings.ServerId}",
            $"this actor system's address is {actual}{because}. The two must match")
        {
            OtherKey = cause,
        };
    }

    /// <summary>
    /// Returns the setting that explains why two addresses differ. Returns null if there is none, as with another name of the system.
    /// </summary>
    private static string? KeyOfDifference(Config config, Address own, Address actual)
    {
        const string tcp = AkkaChecks.Tcp;
        if (!actual.HasGlobalScope)
        {
            return "akka.actor.provider";
        }

        if (own.Host != actual.Host)
        {
            return string.IsNullOrEmpty(config.GetString($"{tcp}.public-hostname")) ? $"{tcp}.hostname" : $"{tcp}.public-hostname";
        }

        if (own.Port != actual.Port)
        {
            return config.GetInt($"{tcp}.public-port") > 0 ? $"{tcp}.public-port" : $"{tcp}.port";
        }

        // An adapter adds its name to the protocol, as in akka.trttl.tcp.
        const string adapters = $"{tcp}.applied-adapters";
        return own.Protocol != actual.Protocol && config.GetStringList(adapters).Count > 0 ? adapters : null;
    }
}
