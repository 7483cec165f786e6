using Akka.Actor;
using Akka.Event;

namespace AkkaRaft.Messages;

/// <summary>A remote message for a replica, which its node passes on. <c>Name</c> is that of the replica's actor.</summary>
internal sealed record ForReplica(string Name, IRaftWireMessage Message) : INoSerializationVerificationNeeded, IDeadLetterSuppression;
