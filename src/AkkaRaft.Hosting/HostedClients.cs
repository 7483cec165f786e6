using Akka.Actor;

namespace AkkaRaft.Hosting;

/// <summary>Creates the clients for a host's services.</summary>
internal static class HostedClients
{
    private const string ContactPointsForm = """In appsettings.json, write "ContactPoints": ["akka.tcp://app@127.0.0.1:5001"].""";

    /// <param name="system">The host's actor system.</param>
    /// <param name="key">The name of a state machine, or null for the default one.</param>
    /// <param name="adjust">Changes the configured settings.</param>
    public static RaftClient Create(ActorSystem system, string? key, Func<RaftClientSettings, RaftClientSettings>? adjust = null)
    {
        var servers = HostedServers.Of(system);
        servers.ThrowIfRefused(system);
        var name = NameFor(key, servers);

        // The client is created before the server starts. Validate the server's settings first, so that an error names the right option.
        servers.All.FirstOrDefault(server => server.Options.Name == name)?.SettingsOf(system);
        var options = servers.ClientOptionsOf(name) ?? new RaftClientOptions();
        var contactPoints = options.ContactPoints.Count > 0 ? options.ContactPoints : servers.ClientOptionsOf(null)?.ContactPoints ?? [];
        var config = system.Settings.Config;
        try
        {
            var settings = name is null ? RaftClientSettings.From(config) : RaftClientSettings.From(config, name);
            return RaftClient.Create(system, adjust?.Invoke(settings) ?? settings, contactPoints);
        }
        catch (RaftConfigurationException cause)
        {
            throw new HostFailures(system).CannotStart(options.ToHocon().NameProperties(cause.Message, config), cause);
        }
        catch (ArgumentException cause)
        {
            // A configuration binder skips a single string without an error.
            var form = contactPoints.Count == 0 ? $" {ContactPointsForm}" : "";
            var why = $"Check RaftClientOptions.ContactPoints in WithRaftClient. {cause.Message}{form}";
            throw new HostFailures(system).CannotStart(why, cause);
        }
    }

    /// <summary>
    /// Returns the name of the state machine that a service key selects, or null for the default one. A misspelled name fails here, instead
    /// of timing out in each request.
    /// </summary>
    private static string? NameFor(string? key, HostedServers servers)
    {
        var known = string.Join(", ", servers.All.Select(server => $"'{server.Name}'"));
        if (key is null)
        {
            var isPossible = servers.HasDefault || servers.All.Count == 0 || servers.ClientOptionsOf(null) is not null;
            return isPossible ? null : throw new InvalidOperationException(
                $"This host has no default state machine. Ask for the RaftClient with [FromKeyedServices] and one of {known}.");
        }

        if (servers.Find(key) is { } server)
        {
            return server.Options.Name;
        }

        var existing = known.Length > 0 ? $" It has {known}." : "";
        return servers.ClientOptionsOf(key) is not null ? key : throw new InvalidOperationException(
            $"This host has no state machine named '{key}'.{existing} For one in other hosts, call WithRaftClient(\"{key}\", ...).");
    }
}
