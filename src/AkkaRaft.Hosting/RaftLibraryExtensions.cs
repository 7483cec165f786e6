using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using AkkaRaft.Diagnostics;
using AkkaRaft.Settings;

namespace AkkaRaft.Hosting;

/// <summary>Lets a library that is built on AkkaRaft add its configuration to a host, as AkkaRaft's own packages do.</summary>
public static class RaftLibraryExtensions
{
    /// <summary>
    /// Adds default values that give way to the application's, even to those that it appends later. Lists give way only to earlier ones.
    /// Each change of one of Akka's own settings is logged at start.
    /// </summary>
    public static AkkaConfigurationBuilder WithRaftDefaults(this AkkaConfigurationBuilder akka, Config defaults)
    {
        ArgumentNullException.ThrowIfNull(akka);
        ArgumentNullException.ThrowIfNull(defaults);
        akka.AddHocon(DefaultValue.Yielding(defaults, () => akka.Configuration.Value), HoconAddMode.Append);
        return akka.WithActors((system, _) => ChangedSettings.LogOnce(system));
    }

    /// <summary>Runs a check when the host starts, before the actors that are added later.</summary>
    /// <param name="akka">The system's builder.</param>
    /// <param name="check">
    /// If it throws <see cref="RaftConfigurationException"/>, the host logs the message once, and fails with
    /// <see cref="RaftStartException"/>.
    /// </param>
    public static AkkaConfigurationBuilder WithRaftStartCheck(this AkkaConfigurationBuilder akka, Action<ActorSystem> check)
    {
        ArgumentNullException.ThrowIfNull(akka);
        ArgumentNullException.ThrowIfNull(check);
        return akka.WithActors((system, _) =>
        {
            try
            {
                check(system);
            }
            catch (RaftConfigurationException cause)
            {
                throw new HostFailures(system).CannotStart(cause.Message, cause);
            }
        });
    }
}
