using Akka.Actor;
using Akka.Event;
using AkkaRaft.Settings;

namespace AkkaRaft.Diagnostics;

/// <summary>Logs which of Akka's settings AkkaRaft's defaults have changed. They affect all actors of the system.</summary>
internal sealed class ChangedSettings : IExtension
{
    private const string ProviderKey = "akka.actor.provider";

    public static void LogOnce(ActorSystem system) => system.WithExtension<ChangedSettings, Provider>();

    /// <summary>Describes each change. A key that Akka does not have, such as that of a new serializer, changes nothing.</summary>
    private static IEnumerable<string> Of(ActorSystem system)
    {
        var config = system.Settings.Config;

        // Akka.Hosting chooses the provider through a Setup object, which takes precedence over HOCON.
        var choosesProvider = system.Settings.Setup.Get<BootstrapSetup>() is { HasValue: true, Value.ActorRefProvider.HasValue: true };
        return
            from ours in DefaultValue.AllIn(config.GetValue("akka"))
            where ours.IsInEffect && !(choosesProvider && ours.Key == ProviderKey)
            let usual = ours.OtherValueIn(config)
            where usual is not null && usual != ours.GetString()
            orderby ours.Key
            select $"{ours.Key} = {ours.GetString()} (instead of {(usual.Length > 0 ? usual : "none")})";
    }

    private sealed class Provider : ExtensionIdProvider<ChangedSettings>
    {
        public override ChangedSettings CreateExtension(ExtendedActorSystem system)
        {
            var log = BoundedLog.For(system, typeof(ChangedSettings));
            if (log.IsInfoEnabled && string.Join("; ", Of(system)) is { Length: > 0 } changes)
            {
                log.Info("AkkaRaft changes these settings of the whole actor system. Set a key to keep your own value: {Changes}", changes);
            }

            return new ChangedSettings();
        }
    }
}
