using AkkaRaft.KeyValue.Auth;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using Google.Protobuf;

namespace AkkaRaft.KeyValue.Wire;

/// <summary>Runs a command or a query, and returns its result or a <see cref="StoreError"/>.</summary>
internal delegate IMessage MessageHandler(StoreState state, AuthTable auth, IMessage message);

/// <summary>A row of <see cref="StoreMessages"/>: a message's stored name, and what the store does with it.</summary>
internal sealed record StoreMessage(string Manifest, Type Type, Func<IMessage> Create)
{
    public const char ResponsePrefix = '=';
    public const char MemoryFullPrefix = '!';

    public string ResponseManifest { get; } = ResponsePrefix + Manifest;

    /// <summary>The manifest of a request with <see cref="StoreRequest.IsMemoryFull"/>.</summary>
    public string MemoryFullManifest { get; } = MemoryFullPrefix + Manifest;

    /// <summary>Whether clients may propose this message.</summary>
    public bool IsAccepted { get; init; }

    /// <summary>Whether the server logs who has sent this command.</summary>
    public bool IsAdministrative { get; init; }

    /// <summary>The handler of a command. Null unless this message can be in the log.</summary>
    public MessageHandler? Apply { get; init; }

    /// <summary>The handler of a query. Null unless this message is a query that is answered at once.</summary>
    public MessageHandler? Query { get; init; }
}
