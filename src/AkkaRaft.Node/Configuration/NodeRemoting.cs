using Akka.Configuration;
using AkkaRaft.Settings;
using AkkaRaft.Transport;

namespace AkkaRaft.Node.Configuration;

/// <summary>Chooses a node's transport: the event loop, or Akka's default.</summary>
internal static class NodeRemoting
{
    private const string Key = EventLoopRemoting.ProgramKey;

    /// <summary>Adds the event loop's settings. The actor system is the program's own, so it has the loop unless a key says off.</summary>
    public static Config AddTo(Config file)
    {
        var reader = new SettingsReader(file);
        return reader.Switch(Key, reader.Switch(EventLoopRemoting.Key, byDefault: true)) ? file.WithEventLoop() : file;
    }

    /// <summary>Refuses the settings of Akka.Remote that work in a host, but not with this program's clients or its event loop.</summary>
    public static void Check(Config config)
    {
        var reader = new SettingsReader(config);
        const string orderKey = $"{AkkaChecks.Tcp}.byte-order";
        reader.Require(
            config.GetString(orderKey) is null or "little-endian", orderKey, "the commands of akkaraft speak only little-endian");

        if (config.HasPath(Key) && DefaultValue.IsOverridden(config, EventLoopRemoting.Key))
        {
            reader.Require(
                reader.Switch(Key) == reader.Switch(EventLoopRemoting.Key), Key, $"{EventLoopRemoting.Key} says otherwise. Remove one");
        }

        EventLoopRemoting.RequireOwnDispatcher(config, config.HasPath(Key) ? Key : EventLoopRemoting.Key);
    }
}
