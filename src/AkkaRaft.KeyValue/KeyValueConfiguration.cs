using Akka.Configuration;
using AkkaRaft.Settings;

namespace AkkaRaft.KeyValue;

/// <summary>The configuration that servers and clients of the key-value store need.</summary>
public static class KeyValueConfiguration
{
    internal const string Advice =
        "Create the actor system with KeyValueConfiguration.ClientConfig, or call WithKeyValue() on your own configuration.";

    private static readonly Lazy<Config> Default = new(() => DefaultValue.Mark(ConfigurationFactory.ParseString(
        """
        akka.actor {
          serializers.akkaraft-key-value = "AkkaRaft.KeyValue.Wire.KeyValueSerializer, AkkaRaft.KeyValue"
          serialization-bindings { "AkkaRaft.KeyValue.Store.IKeyValueMessage, AkkaRaft.KeyValue" = akkaraft-key-value }
        }
        akka.remote.dot-netty.tcp.maximum-frame-size = 2097152b
        """)).WithFallback(Raft.DefaultConfig));

    /// <summary><see cref="Raft.DefaultConfig"/> plus the store's serializer and 2 MiB frames, enough for 1.5 MiB values.</summary>
    public static Config DefaultConfig => Default.Value;

    /// <summary>
    /// The whole configuration of a client of <c>akkaraft</c> nodes:
    /// <c>ActorSystem.Create("client", KeyValueConfiguration.ClientConfig)</c>.
    /// It combines <see cref="DefaultConfig"/> and <see cref="Raft.ClientConfig"/>. Its frame size and timeouts match
    /// <c>hocon/cluster.conf</c>.
    /// </summary>
    public static Config ClientConfig => DefaultConfig.WithFallback(Raft.ClientConfig);

    /// <summary>Adds <see cref="DefaultConfig"/> as a fallback.</summary>
    public static Config WithKeyValue(this Config config)
    {
        ArgumentNullException.ThrowIfNull(config);
        return config.WithFallback(DefaultConfig);
    }
}
