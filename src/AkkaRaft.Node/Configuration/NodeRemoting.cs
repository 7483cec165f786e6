using Akka.Configuration;
using AkkaRaft.Remote;
using AkkaRaft.Settings;

namespace AkkaRaft.Node.Configuration;

/// <summary>The program's settings for Akka.Remote.</summary>
internal static class NodeRemoting
{
    public static Config Defaults { get; } = $"""
        # Only this transport answers through a forwarded port, so it is used without TLS too.
        {TcpTransport.ClassKey} = "{TcpTransport.ClassName}"

        # No other actors use Akka.Remote here, so it can share one thread with the server. The transport then slows down a flood.
        akka.remote.default-remote-dispatcher.type = "AkkaRaft.Dispatch.SingleThreadDispatcher, AkkaRaft"
        akka-raft.dispatcher = "akka.remote.default-remote-dispatcher"
        akka-raft.client.dispatcher = "akka.remote.default-remote-dispatcher"
        """;

    /// <summary>Refuses the settings of Akka.Remote that work in a host, but not with this program's clients.</summary>
    public static void Check(Config config)
    {
        const string orderKey = $"{AkkaChecks.Tcp}.byte-order";
        new SettingsReader(config).Require(
            config.GetString(orderKey) is null or "little-endian", orderKey, "the commands of akkaraft speak only little-endian");
    }
}
