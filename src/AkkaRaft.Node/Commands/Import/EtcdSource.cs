using System.Diagnostics;
using System.Net.Security;
using AkkaRaft.Core;
using AkkaRaft.Etcd.Proto;
using AkkaRaft.KeyValue.Client;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.Node.Errors;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;

namespace AkkaRaft.Node.Commands.Import;

/// <summary>A client of the etcd that is imported. It only reads, so it can repeat any call, also on the next endpoint.</summary>
internal sealed class EtcdSource(IReadOnlyList<Uri> endpoints, SslClientAuthenticationOptions tls, Credentials? user, TimeSpan timeout)
    : IDisposable
{
    /// <summary>A larger response is refused by its length, before it is read.</summary>
    private const int MaxResponseBytes = 16 << 20;

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(25);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);

    private readonly GrpcChannel[] _channels = [.. endpoints.Select(endpoint => ChannelTo(endpoint, tls))];

    private readonly Lock _loginLock = new();

    /// <summary>The headers with the token. Concurrent calls share one login, because each costs etcd a hash of the password.</summary>
    private Task<Metadata>? _login;
    private volatile int _current;
    private volatile bool _hasAnswered;

    public Task<RangeResponse> RangeAsync(RangeRequest range) => CallAsync<RangeRequest, RangeResponse>("KV", "Range", range);

    /// <summary>Returns a page, or null if it is too large and could have fewer keys.</summary>
    public async Task<RangeResponse?> TryPageAsync(RangeRequest range)
    {
        try
        {
            return await RangeAsync(range);
        }
        catch (NodeException failure)
            when (range.Limit > 1 && failure.InnerException is RpcException { StatusCode: StatusCode.ResourceExhausted })
        {
            return null;
        }
    }

    public async Task<IEnumerable<long>> ListLeasesAsync() =>
        (await CallAsync<LeaseLeasesRequest, LeaseLeasesResponse>("Lease", "LeaseLeases", new())).Leases.Select(lease => lease.ID);

    public Task<LeaseTimeToLiveResponse> LeaseAsync(long id) =>
        CallAsync<LeaseTimeToLiveRequest, LeaseTimeToLiveResponse>("Lease", "LeaseTimeToLive", new() { ID = id });

    public async Task<IReadOnlyList<EtcdUser>> ListUsersAsync()
    {
        List<EtcdUser> users = [];
        foreach (var name in (await CallAsync<AuthUserListRequest, AuthUserListResponse>("Auth", "UserList", new())).Users)
        {
            var user = await CallAsync<AuthUserGetRequest, AuthUserGetResponse>("Auth", "UserGet", new() { Name = name });
            users.Add(new EtcdUser(name, user.Roles));
        }

        return users;
    }

    public async Task<IReadOnlyList<EtcdRole>> ListRolesAsync()
    {
        List<EtcdRole> roles = [];
        foreach (var name in (await CallAsync<AuthRoleListRequest, AuthRoleListResponse>("Auth", "RoleList", new())).Roles)
        {
            var role = await CallAsync<AuthRoleGetRequest, AuthRoleGetResponse>("Auth", "RoleGet", new() { Role = name });
            roles.Add(new EtcdRole(name, [.. role.Perm.Select(Describe)]));
        }

        return roles;
    }

    public void Dispose() => Array.ForEach(_channels, channel => channel.Dispose());

    private static GrpcChannel ChannelTo(Uri endpoint, SslClientAuthenticationOptions tls) => GrpcChannel.ForAddress(
        endpoint,
        new GrpcChannelOptions
        {
            HttpHandler = new SocketsHttpHandler { SslOptions = tls, UseProxy = false },
            DisposeHttpClient = true,
            MaxReceiveMessageSize = MaxResponseBytes,
        });

    private static string Describe(Permission permission)
    {
        var access = permission.PermType.ToString().ToLowerInvariant();
        var key = permission.Key.ToStringUtf8();
        return permission.RangeEnd.Span switch
        {
            [] => $"{access} '{key}'",
            [0] => $"{access} from '{key}'",
            _ => $"{access} from '{key}' to '{permission.RangeEnd.ToStringUtf8()}'",
        };
    }

    private static Marshaller<T> MarshallerOf<T>()
        where T : IMessage<T>, new() => new(message => message.ToByteArray(), new MessageParser<T>(() => new T()).ParseFrom);

    private static string AdviceFor(RpcException failure) => failure.StatusCode switch
    {
        StatusCode.OutOfRange => " Stop the clients of etcd, so that nobody compacts during the import.",
        StatusCode.PermissionDenied or StatusCode.InvalidArgument or StatusCode.Unauthenticated =>
            $" Pass {SourceOptions.UserOption} with a user that has the role root.",
        _ when IsTransient(failure) && failure.Status.DebugException is null =>
            " Check the URL, and that etcd has a leader. If etcd is slow, raise --timeout.",
        StatusCode.Unavailable or StatusCode.Internal =>
            $" Check the URL, and for https {SourceOptions.CaOption} and the client certificate.",
        _ => "",
    };

    /// <summary>Whether the member is gone or is stopping, or etcd is electing a leader.</summary>
    private static bool IsTransient(RpcException failure) => failure.Status
        is { StatusCode: StatusCode.Unavailable or StatusCode.DeadlineExceeded or StatusCode.Cancelled }
        or { StatusCode: StatusCode.Unknown, Detail: "context deadline exceeded" or "context canceled" };

    /// <summary>Whether the token has expired, is unknown to this member, or is older than a change of users or roles.</summary>
    private static bool IsTokenOld(RpcException failure) =>
        failure.StatusCode == StatusCode.Unauthenticated || failure.Status.Detail.EndsWith("is old", StringComparison.Ordinal);

    /// <summary>Tries each endpoint, and goes on until the calls have failed for as long as the timeout.</summary>
    private async Task<TResponse> CallAsync<TRequest, TResponse>(string service, string name, TRequest request)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        var first = _current;
        var failing = new Stopwatch();
        Task<Metadata>? refused = null;
        for (var attempt = 0; ; attempt++)
        {
            var place = (first + attempt) % _channels.Length;
            var login = CurrentLogin(place, refused);
            try
            {
                var response = await SendAsync<TRequest, TResponse>(place, service, name, request, await login);
                _current = place;
                return response;
            }
            catch (RpcException failure)
            {
                failing.Start();
                var needsLogin = user is not null && IsTokenOld(failure);
                refused = needsLogin ? login : null;

                // If nothing has ever come from etcd, the URL or TLS is wrong, and waiting does not help.
                var isReachable = _hasAnswered || failure.Status is { StatusCode: StatusCode.Unavailable, DebugException: null };
                var mayGoOn = attempt + 1 < _channels.Length || (isReachable && failing.Elapsed < timeout);
                if (!mayGoOn || !(needsLogin || IsTransient(failure)))
                {
                    var why = failure.Status.DebugException?.GetBaseException().Message ?? failure.Status.Detail;
                    why = why.Length > 0 ? why.TrimEnd('.') : $"{failure.StatusCode}";
                    throw new NodeException(
                        $"etcd at {endpoints[place]} cannot be read: {why}.{AdviceFor(failure)}", ExitCodes.Failure, failure);
                }
            }

            await Task.Delay(ExponentialBackoff.Double(FirstPause, LongestPause, times: attempt / _channels.Length));
        }
    }

    /// <summary>Returns the current login. It begins a new one if that has failed, or if etcd has refused its token.</summary>
    private Task<Metadata> CurrentLogin(int place, Task<Metadata>? refused)
    {
        using var scope = _loginLock.EnterScope();
        if (_login is null or { IsFaulted: true } || _login == refused)
        {
            _login = LogInAsync(place);
        }

        return _login;
    }

    private async Task<Metadata> LogInAsync(int place)
    {
        if (user is null)
        {
            return [];
        }

        var request = new AuthenticateRequest { Name = user.Name, Password = user.Password.Reveal() };
        try
        {
            var response = await SendAsync<AuthenticateRequest, AuthenticateResponse>(place, "Auth", "Authenticate", request, headers: []);
            return new Metadata { { "token", response.Token } };
        }
        catch (RpcException failure) when (failure.Status.Detail == "etcdserver: authentication is not enabled")
        {
            // Like etcdctl, go on without a token.
            return [];
        }
    }

    private async Task<TResponse> SendAsync<TRequest, TResponse>(int place, string service, string name, TRequest request, Metadata headers)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        var method = new Method<TRequest, TResponse>(
            MethodType.Unary, $"etcdserverpb.{service}", name, MarshallerOf<TRequest>(), MarshallerOf<TResponse>());
        var options = new CallOptions(headers, DateTime.UtcNow + timeout);
        var response = await _channels[place].CreateCallInvoker().AsyncUnaryCall(method, host: null, options, request);
        _hasAnswered = true;
        return response;
    }
}

internal sealed record EtcdUser(string Name, IReadOnlyList<string> Roles);

internal sealed record EtcdRole(string Name, IReadOnlyList<string> Permissions);
