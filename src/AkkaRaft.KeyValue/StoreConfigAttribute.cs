using Akka.Configuration;
using AkkaRaft.Settings;

namespace AkkaRaft.KeyValue;

/// <summary>Gives a host that runs the store its serializer and its frame size.</summary>
[AttributeUsage(AttributeTargets.Class)]
internal sealed class StoreConfigAttribute : DefaultConfigAttribute
{
    public override Config Config => KeyValueConfiguration.DefaultConfig;
}
