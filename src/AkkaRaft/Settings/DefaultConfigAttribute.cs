using Akka.Configuration;

namespace AkkaRaft.Settings;

/// <summary>Marks a state machine of one of our packages that needs configuration, such as a serializer. <c>WithRaft</c> adds it.</summary>
[AttributeUsage(AttributeTargets.Class)]
internal abstract class DefaultConfigAttribute : Attribute
{
    public abstract Config Config { get; }
}
