using Akka.Configuration;
using AkkaRaft.Remote;

namespace AkkaRaft.Node.Hosting;

internal static class NodeRemoting
{
    public const string Key = "event-loop";

    private const string StateMachineOnLoop = "akka-raft.state-machine-dispatcher = \"akka.remote.default-remote-dispatcher\"";

    /// <summary>Adds the event loop's default settings. The key-value state machine never blocks, so it runs on the loop too.</summary>
    public static Config AddTo(Config file)
    {
        var changed = SwitchReader.Of(file, $"akkaraft.{Key}", byDefault: true) ? file.WithEventLoop() : file;
        return ReferenceEquals(changed, file) ? file : changed.WithFallback(StateMachineOnLoop);
    }
}
