using Akka.Configuration;
using AkkaRaft.Settings;
using AkkaRaft.Transport;

namespace AkkaRaft.Node.Configuration;

/// <summary>Chooses a node's transport: the event loop, or Akka's default.</summary>
internal static class NodeRemoting
{
    public const string Key = "event-loop";

    /// <summary>Adds the event loop's default settings. The state machine keeps its own thread, because it writes to a file.</summary>
    public static Config AddTo(Config file) => SwitchReader.Of(file, $"akkaraft.{Key}", byDefault: true) ? file.WithEventLoop() : file;

    /// <summary>Refuses the settings of Akka.Remote that work in a host, but not with this program's clients or its event loop.</summary>
    public static void Check(Config config)
    {
        var reader = new SettingsReader(config);
        const string orderKey = $"{AkkaChecks.Tcp}.byte-order";
        reader.Require(
            config.GetString(orderKey) is null or "little-endian", orderKey, "the commands of akkaraft speak only little-endian");

        if (!NamesEventLoop($"{AkkaChecks.Tcp}.transport-class"))
        {
            return;
        }

        const string useKey = "akka.remote.use-dispatcher";
        var typeKey = $"{config.GetString(useKey) ?? "akka.remote.default-remote-dispatcher"}.type";
        reader.Require(
            NamesEventLoop(typeKey),
            config.HasPath(useKey) ? useKey : typeKey,
            $"the event loop needs its own dispatcher. Remove this setting, or set akkaraft.{Key} = off");

        bool NamesEventLoop(string key) =>
            config.GetString(key)?.StartsWith($"{typeof(EventLoopRemoting).Namespace}.", StringComparison.Ordinal) == true;
    }
}
