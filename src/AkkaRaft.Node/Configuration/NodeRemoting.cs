using Akka.Configuration;
using AkkaRaft.Remote;

namespace AkkaRaft.Node.Configuration;

/// <summary>Chooses a node's transport: the event loop, or Akka's default.</summary>
internal static class NodeRemoting
{
    public const string Key = "event-loop";

    private const string StateMachineOnLoop = "akka-raft.state-machine-dispatcher = \"akka.remote.default-remote-dispatcher\"";

    /// <summary>Adds the event loop's default settings. The key-value state machine never blocks, so it runs on the loop too.</summary>
    public static Config AddTo(Config file)
    {
        if (!SwitchReader.Of(file, $"akkaraft.{Key}", byDefault: true))
        {
            return file;
        }

        // With TLS, or on other systems than Linux, there is no loop and the configuration comes back unchanged.
        var withLoop = file.WithEventLoop();
        return ReferenceEquals(withLoop, file) ? file : withLoop.WithFallback(StateMachineOnLoop);
    }
}
