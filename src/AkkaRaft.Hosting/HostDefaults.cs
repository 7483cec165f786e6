using Akka.Configuration;
using Akka.Hosting;
using AkkaRaft.Diagnostics;
using AkkaRaft.Settings;

namespace AkkaRaft.Hosting;

/// <summary>Adds defaults to a host's actor system without overriding the application.</summary>
internal static class HostDefaults
{
    /// <summary>Adds values that give way to the application's, whenever and however it adds those. Changes are logged at start.</summary>
    public static AkkaConfigurationBuilder AddDefaults(this AkkaConfigurationBuilder akka, Config defaults)
    {
        akka.AddHocon(DefaultValue.Yielding(defaults, () => akka.Configuration.Value), HoconAddMode.Append);
        return akka.WithActors((system, _) => ChangedSettings.LogOnce(system));
    }
}
