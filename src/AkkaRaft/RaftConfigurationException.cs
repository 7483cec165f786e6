using System.Runtime.Serialization;

namespace AkkaRaft;

/// <summary>The configuration is invalid.</summary>
public sealed class RaftConfigurationException : RaftException
{
    /// <summary>Creates an exception with the message "{key} is {value}, but {expected}."</summary>
    public RaftConfigurationException(string key, string value, string expected, Exception? cause = null)
        : base($"{key} is {value}, but {expected}.", cause) => Key = key;

    internal RaftConfigurationException(string unknownKey, string hint)
        : base($"{unknownKey} is not a setting. {hint}") => Key = unknownKey;

    /// <summary>Creates an exception whose message begins with a place in a file.</summary>
    internal RaftConfigurationException(string message, Exception? cause = null)
        : base(message, cause) => Key = (cause as RaftConfigurationException)?.Key ?? "";

    private RaftConfigurationException(SerializationInfo info, StreamingContext context)
        : base(info, context)
    {
    }

    /// <summary>The full path of the invalid key; empty if a file cannot be read or parsed.</summary>
    public string Key { get; } = "";

    /// <summary>The key that <see cref="Key"/> contradicts, if the mistake could be in either key.</summary>
    internal string? OtherKey { get; init; }
}
