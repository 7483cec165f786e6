using System.Net;
using Akka.Configuration;
using Akka.Hosting;
using AkkaRaft.Settings;
using AkkaRaft.Transport;

namespace AkkaRaft.Hosting;

/// <summary>Puts a server's options into the configuration of Akka.Hosting.</summary>
internal static class HostSettings
{
    public static void PutInto(this HoconLines lines, AkkaConfigurationBuilder akka, string? name = null) =>
        akka.AddHocon(lines.ToConfig(name), HoconAddMode.Prepend);

    public static void PutInto(this RaftServerOptions options, AkkaConfigurationBuilder akka)
    {
        var name = options.Name;
        options.ToHocon().PutInto(akka, name);
        if (name is not null && HasDefault(akka, "akka-raft.server-id"))
        {
            // No default state machine has come first, so this one gives the host its id and its members.
            options.SharedHocon().PutInto(akka);
        }

        if (options is { Journal: { } journal, DataDirectory: { } directory })
        {
            new HoconLines().Add("akka-raft.journal-plugin-id", journal.Plugin).PutInto(akka, name);
            akka.AddHocon(journal.Settings, HoconAddMode.Prepend).AddHocon(journal.Defaults, HoconAddMode.Append);
            var section = NamedSettings.SectionOf(name);
            ReplaceDefault(akka, $"{section}.disk-directory", directory);
            var snapshots = options.SnapshotDirectory ?? Path.Combine(directory, "snapshots");
            ReplaceDefault(akka, $"{section}.snapshot-directory", snapshots);
            if (journal.SetupFor(akka.Setups) is { } setup)
            {
                akka.AddSetup(setup);
            }
        }

        ListenAtOwnAddress(options, akka);
    }

    /// <summary>Turns the event loop on if the HOCON asks for it.</summary>
    public static void AddEventLoop(AkkaConfigurationBuilder akka) => Read(akka, config =>
    {
        if (EventLoopRemoting.IsMissingIn(config))
        {
            akka.AddHocon(EventLoopRemoting.SettingsOver(() => akka.Configuration.Value), HoconAddMode.Prepend);
        }
    });

    /// <summary>Reads from the HOCON that has been added so far. Akka.Hosting has no later step that can add a setup.</summary>
    public static void Read(AkkaConfigurationBuilder akka, Action<Config> read)
    {
        try
        {
            read(akka.Configuration.GetOrElse(Config.Empty));
        }
        catch (RaftConfigurationException cause)
        {
            throw new RaftStartException(cause.Message, cause, isLogged: false);
        }
    }

    private static bool HasDefault(AkkaConfigurationBuilder akka, string key) =>
        HoconLines.HasDefault(akka.Configuration.GetOrElse(Config.Empty), key);

    /// <summary>Sets a key unless the application has set it in HOCON.</summary>
    private static void ReplaceDefault(AkkaConfigurationBuilder akka, string key, object? value)
    {
        if (HasDefault(akka, key))
        {
            new HoconLines().Add(key, value).PutInto(akka);
        }
    }

    /// <summary>Adds remoting at the server's own <c>host:port</c>, as a fallback for applications that configure none.</summary>
    private static void ListenAtOwnAddress(RaftServerOptions options, AkkaConfigurationBuilder akka)
    {
        var own = options.MemberList.FirstOrDefault(member => member.Id.Value == options.ServerId)?.Address;
        var bound = BoundEndpoint(options, own);
        if (own is null || !SystemConfig.IsShort(own))
        {
            return;
        }

        // The check of the settings reports a malformed address.
        if (!Uri.TryCreate($"tcp://{own}", UriKind.Absolute, out var address) || address.Port <= 0)
        {
            return;
        }

        const string tcp = "akka.remote.dot-netty.tcp";
        var remoting = new HoconLines()
            .Add("akka.actor.provider", "remote")
            .Add($"{tcp}.hostname", bound?.Address.ToString() ?? address.Host)
            .Add($"{tcp}.port", bound?.Port ?? address.Port);
        if (bound is not null)
        {
            remoting.Add($"{tcp}.public-hostname", address.Host).Add($"{tcp}.public-port", address.Port);
        }

        akka.WithRaftDefaults(remoting.ToConfig());
    }

    private static IPEndPoint? BoundEndpoint(RaftServerOptions options, string? own)
    {
        const string key = $"{nameof(RaftServerOptions)}.{nameof(options.BindAddress)}";
        if (options.BindAddress is not { Length: > 0 } text)
        {
            return null;
        }

        if (own is null || !SystemConfig.IsShort(own))
        {
            throw new RaftConfigurationException(key, $"'{text}'", $"it needs the ServerId '{options.ServerId}' in Members, as host:port");
        }

        return IPEndPoint.TryParse(text, out var endpoint) && endpoint.Port > 0
            ? endpoint
            : throw new RaftConfigurationException(key, $"'{text}'", "it must be an IP address and a port, such as 0.0.0.0:5001");
    }
}
