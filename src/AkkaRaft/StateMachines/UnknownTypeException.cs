using System.Runtime.Serialization;

namespace AkkaRaft.StateMachines;

/// <summary>A client sent a type that is not a command or query of this state machine.</summary>
internal sealed class UnknownTypeException(string message) : SerializationException(message);
