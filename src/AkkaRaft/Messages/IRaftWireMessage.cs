namespace AkkaRaft.Messages;

/// <summary>Marks the messages that AkkaRaft's serializer handles, so that one binding covers them all.</summary>
internal interface IRaftWireMessage;
