using Akka.Configuration;

namespace AkkaRaft.Settings;

/// <summary>Akka's reference configurations, parsed once. Akka's own methods parse their resource again on each call.</summary>
internal static class AkkaDefaults
{
    public static Config Actor { get; } = ConfigurationFactory.Default();

    public static Config Persistence { get; } = Akka.Persistence.Persistence.DefaultConfig();
}
