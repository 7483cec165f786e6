namespace AkkaRaft.StateMachines;

/// <summary>A request whose command the leader may have deserialized already, to validate it.</summary>
internal interface IDecodedCommand
{
    /// <summary>The command as read back from its bytes, or null.</summary>
    object? Decoded { get; }
}
