using System.Buffers.Binary;
using System.Runtime.Serialization;
using System.Text;
using Akka.Actor;
using Akka.Event;
using Akka.Serialization;
using AkkaRaft.Core;
using AkkaRaft.Wire;

namespace AkkaRaft.KeyValue.Store;

internal interface IKeyValueMessage;

/// <summary>A command or a query. The token is empty without authentication. In the log, it is replaced by its id.</summary>
[RequiresSerializer(KeyValueConfiguration.Advice)]
internal sealed record StoreRequest(IMessage Body, string Token = "") : IKeyValueMessage
{
    /// <summary>Set by a leader that is short of memory. It is in the log, so that all servers treat the quota as exceeded.</summary>
    public bool IsMemoryFull { get; init; }
}

/// <summary>A result with the store's current revision. <c>TokenIsOld</c> tells the client to renew its token.</summary>
internal sealed record StoreResponse(IMessage Body, long Revision, bool TokenIsOld = false) : IKeyValueMessage
{
    public bool Is(StoreError error) => error.Equals(Body);

    public StoreResponse OrThrow() => Body is StoreError error ? throw new KeyValueRefusedException(error) : this;

    public T As<T>() => (T)OrThrow().Body;
}

/// <summary>Sends requests as one user. It logs in when the store first requires a token, and again when the token has expired.</summary>
internal sealed class StoreConnection(RaftClient client, (string Name, string Password)? user = null)
{
    private readonly Lock _gate = new();
    private readonly HashSet<string> _renewing = [];
    private long _history;
    private Task _login = Task.CompletedTask;
    private volatile string _token = "";

    public LogIndex LastWriteIndex { get; private set; }

    /// <summary>The user's name and password as the token of an administrative request; empty without a user.</summary>
    public string PasswordToken => user is var (name, password) ? PasswordChecks.TokenOf(name, password) : "";

    public async Task<StoreResponse> ProposeAsync(IMessage command, CancellationToken cancellationToken)
    {
        for (var isRetry = false; ; isRetry = true)
        {
            var request = new StoreRequest(command, _token);
            var (index, response) = await client.ProposeAsync<StoreResponse>(request, cancellationToken).ConfigureAwait(false);
            lock (_gate)
            {
                (LastWriteIndex, _history) = (_history == client.History ? LogIndex.Max(LastWriteIndex, index) : index, client.History);
            }

            if (isRetry || !NeedsLogin(response))
            {
                return response;
            }

            await LoginAsync(request.Token).WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    public async Task<StoreResponse> QueryAsync(
        IMessage query, CancellationToken cancellationToken, Consistency consistency = default, string? contactPoint = null)
    {
        for (var isRetry = false; ; isRetry = true)
        {
            var request = new StoreRequest(query, _token);
            var response =
                await client.QueryAsync<StoreResponse>(request, consistency, contactPoint, cancellationToken).ConfigureAwait(false);
            _ = response.TokenIsOld ? RenewAsync(request.Token) : null;
            if (isRetry || !NeedsLogin(response))
            {
                return response;
            }

            // A follower must apply the login before it can accept the token.
            await LoginAsync(request.Token).WaitAsync(cancellationToken).ConfigureAwait(false);
            consistency = consistency.IsLocal ? Consistency.LinearizableLocal : consistency;
        }
    }

    /// <summary>Makes the Raft client send this user's token with administrative requests, and returns the token.</summary>
    public string ShareToken()
    {
        var token = _token;
        client.Token = token;
        return token;
    }

    public async Task RenewAsync(string token)
    {
        lock (_gate)
        {
            if (!_renewing.Add(token))
            {
                return;
            }
        }

        try
        {
            await client.ProposeAsync(new StoreRequest(new CheckToken(), token)).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is RaftRequestException or ObjectDisposedException)
        {
            Logging.GetLogger(client.System, typeof(StoreConnection)).Debug(failure, "Cannot renew a token. The next read will try again.");
        }

        lock (_gate)
        {
            _renewing.Remove(token);
        }
    }

    private bool NeedsLogin(StoreResponse response) =>
        user is not null && response.Body is StoreError && (response.Is(StoreErrors.NoUser) || response.Is(StoreErrors.InvalidToken));

    /// <summary>Concurrent requests share one login.</summary>
    private Task LoginAsync(string refusedToken)
    {
        lock (_gate)
        {
            return _login.IsCompleted && _token == refusedToken ? _login = ReplaceTokenAsync(user!.Value) : _login;
        }
    }

    private async Task ReplaceTokenAsync((string Name, string Password) login)
    {
        try
        {
            _token = (await Passwords.LoginAsync(client, login.Name, login.Password, default).ConfigureAwait(false)).Token;
        }
        catch (KeyValueRefusedException refused) when (refused.Reason == StoreErrors.AuthIsOff.Text)
        {
            _token = "";
        }
    }
}

/// <summary>
/// A request is a token followed by a Protobuf message. A response is a revision, a flag and a message. The manifest is the
/// message's name, with the prefix "=" for a response, and "!" for <see cref="StoreRequest.IsMemoryFull"/>. Journals keep commands for
/// years, so none of this may change.
/// </summary>
internal sealed class KeyValueSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    public const int Id = 151;

    private const string MemoryFull = "!";
    private const int ResponseHeadBytes = sizeof(long) + 1;

    private static readonly Dictionary<Type, (string Request, string Response)> Manifests = typeof(Ok).Assembly.GetTypes()
        .Where(typeof(IMessage).IsAssignableFrom).ToDictionary(type => type, type => (type.Name, "=" + type.Name));

    private static readonly Dictionary<string, Type> Types = Manifests
        .SelectMany(pair => new[] { (pair.Value.Request, pair.Key), (pair.Value.Response, pair.Key) }).ToDictionary();

    public override int Identifier => Id;

    public override string Manifest(object o) => o switch
    {
        StoreResponse response => Manifests[response.Body.GetType()].Response,
        StoreRequest { IsMemoryFull: true } request => MemoryFull + Manifests[request.Body.GetType()].Request,
        _ => Manifests[RequestOf(o).Body.GetType()].Request,
    };

    public override byte[] ToBinary(object obj)
    {
        if (obj is StoreResponse response)
        {
            var result = WriteAfter(ResponseHeadBytes, response.Body);
            BinaryPrimitives.WriteInt64LittleEndian(result, response.Revision);
            result[sizeof(long)] = (byte)(response.TokenIsOld ? 1 : 0);
            return result;
        }

        var (body, token) = RequestOf(obj);
        var bytes = WriteAfter(1 + token.Length, body);
        bytes[0] = checked((byte)Encoding.ASCII.GetBytes(token, bytes.AsSpan(1)));
        return bytes;
    }

    public override object FromBinary(byte[] bytes, string manifest)
    {
        var separator = manifest.IndexOf(IResultSelector.Separator);
        if (separator < 0)
        {
            return Read(bytes, manifest);
        }

        var response = Read(bytes, manifest[..separator]) as StoreResponse
            ?? throw new SerializationException($"The manifest '{manifest}' selects a result, but the message is not a response.");
        return StoreResults.Of(response, kind: manifest[(separator + 1)..]);
    }

    /// <summary>A public message is written as the request that it stands for, so the log does not depend on who sent it.</summary>
    private static StoreRequest RequestOf(object message) => message switch
    {
        KeyValueRequest request => new StoreRequest(request.ToMessage(), request.Login?.Token ?? ""),
        KeyOperation operation => new StoreRequest(operation.ToTransaction()),
        _ => (StoreRequest)message,
    };

    private static object Read(byte[] bytes, string manifest)
    {
        var isMemoryFull = manifest.StartsWith(MemoryFull, StringComparison.Ordinal);
        if (!Types.TryGetValue(isMemoryFull ? manifest[MemoryFull.Length..] : manifest, out var type))
        {
            throw new SerializationException(
                $"The key-value store has no message with the manifest '{manifest}'. It may come from another version of the program.");
        }

        var (body, isResponse) = ((IMessage)Activator.CreateInstance(type)!, manifest[0] == '=');
        body.MergeFrom(bytes.AsSpan(isResponse ? ResponseHeadBytes : 1 + bytes[0]));
        return isResponse
            ? new StoreResponse(body, BinaryPrimitives.ReadInt64LittleEndian(bytes), bytes[sizeof(long)] != 0)
            : new StoreRequest(body, Encoding.ASCII.GetString(bytes, 1, bytes[0])) { IsMemoryFull = isMemoryFull };
    }

    private static byte[] WriteAfter(int headBytes, IMessage body)
    {
        var bytes = new byte[headBytes + body.CalculateSize()];
        body.WriteTo(bytes.AsSpan(headBytes));
        return bytes;
    }
}
