using Akka.Configuration;

namespace AkkaRaft.KeyValue;

/// <summary>The configuration that servers and clients of the key-value store need.</summary>
public static class KeyValueConfiguration
{
    private static readonly Lazy<Config> Default = new(() => ConfigurationFactory.ParseString(
        """
        akka.actor {
          serializers.akkaraft-key-value = "AkkaRaft.KeyValue.Store.KeyValueSerializer, AkkaRaft.KeyValue"
          serialization-bindings { "AkkaRaft.KeyValue.Store.IKeyValueMessage, AkkaRaft.KeyValue" = akkaraft-key-value }
        }
        akka.remote.dot-netty.tcp.maximum-frame-size = 2097152b
        """).WithFallback(Raft.DefaultConfig));

    /// <summary><see cref="Raft.DefaultConfig"/> plus the store's serializer and 2 MiB frames, enough for 1.5 MiB values.</summary>
    public static Config DefaultConfig => Default.Value;

    /// <summary>Adds <see cref="DefaultConfig"/> as a fallback.</summary>
    public static Config WithKeyValue(this Config config)
    {
        ArgumentNullException.ThrowIfNull(config);
        return config.WithFallback(DefaultConfig);
    }
}
