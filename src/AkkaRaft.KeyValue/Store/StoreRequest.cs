using AkkaRaft.KeyValue.Proto;
using AkkaRaft.Messages;
using AkkaRaft.Wire;
using Google.Protobuf;

namespace AkkaRaft.KeyValue.Store;

/// <summary>Marks the messages that the store's serializer writes.</summary>
internal interface IKeyValueMessage;

/// <summary>A command or a query. The token is empty without authentication. In the log, it is replaced by its id.</summary>
[RequiresSerializer(KeyValueConfiguration.Advice)]
internal sealed record StoreRequest(IMessage Body, Secret Token = default) : IKeyValueMessage, IPrintableCommand, IUserRequest
{
    /// <summary>Set by a leader that is short of memory. It is in the log, so that all servers treat the quota as exceeded.</summary>
    public bool IsMemoryFull { get; init; }

    /// <inheritdoc />
    public int Flow { get; init; }

    /// <inheritdoc />
    public TimeSpan? Timeout { get; init; }

    bool IUserRequest.IsLogin => Body is Login;

    /// <summary>Leases and logins expire unless they are renewed in time.</summary>
    public bool IsUrgent { get => field || Body is KeepLeaseAlive or KeepLeasesAlive or CheckToken; init; }

    string INamedRequest.Name => Body.Descriptor.Name;

    string IPrintableCommand.ToJson() => CommandPrinter.ToJson(Body).ToJsonString();

    string IPrintableCommand.ToWords() => CommandWords.Of(Body);

    string IPrintableCommand.OutcomeOf(object? result) =>
        result is StoreResponse response ? CommandWords.OutcomeOf(Body, response.Body) : "";

    /// <summary>Describes the request without its secrets. Protobuf's own text would show those of a login or of a new user.</summary>
    public override string ToString() => $"{Body.Descriptor.Name} {CommandPrinter.ToJson(Body).ToJsonString()}";
}
