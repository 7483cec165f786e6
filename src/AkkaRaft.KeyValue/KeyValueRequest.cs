using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Util;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.Messages;
using AkkaRaft.Wire;
using Google.Protobuf;

namespace AkkaRaft.KeyValue;

/// <summary>
/// A command or query of the key-value store. Send it to any node inside <see cref="Raft.Propose"/> or <see cref="Raft.Query"/>, or pass it
/// to a <see cref="RaftClient"/>. The actor system needs <see cref="KeyValueConfiguration.ClientConfig"/> or
/// <see cref="KeyValueConfiguration.DefaultConfig"/>.
/// </summary>
/// <remarks>
/// The store refuses a request if its key is empty, its lease does not exist, its user lacks a permission, or the store is full. Nothing is
/// written then. <see cref="RaftClient"/> throws <see cref="KeyValueRefusedException"/>. An actor receives <see cref="Raft.Rejected"/> or
/// <see cref="Raft.QueryFailed"/>, with that exception as the <c>Cause</c>.
/// </remarks>
[RequiresSerializer(KeyValueConfiguration.Advice)]
public abstract record KeyValueRequest : IKeyValueMessage, IResultSelector, ISurrogated, IUserRequest
{
    private protected KeyValueRequest()
    {
    }

    /// <summary>The user to act as, from <see cref="KeyValueClient.LoginAsync"/>. It may be null while authentication is off.</summary>
    public KeyValueLogin? Login { get; init; }

    Secret IUserRequest.Token => Login?.Token ?? default;

    bool IUserRequest.IsLogin => false;

    string IResultSelector.ResultKind => ResultKind;

    private protected abstract string ResultKind { get; }

    // Only Akka's fallback serializers call this. Throwing tells the sender that the store's serializer is missing.
    ISurrogate ISurrogated.ToSurrogate(ActorSystem system) => throw new SerializationException(
        $"Cannot send {GetType().Name}. {KeyValueConfiguration.Advice} Then wrap the message in Raft.Propose or Raft.Query.");

    /// <summary>The message of the store's protocol that this request stands for.</summary>
    internal abstract IMessage ToMessage();

    private protected static ByteString BytesOf(ValueBytes? bytes, string name) =>
        bytes?.ToByteString() ?? throw new ArgumentNullException(name);
}
