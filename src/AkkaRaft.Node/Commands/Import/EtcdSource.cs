using System.Net.Security;
using AkkaRaft.Etcd.Proto;
using AkkaRaft.KeyValue.Client;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.Node.Errors;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;

namespace AkkaRaft.Node.Commands.Import;

/// <summary>A client of the etcd that is imported. It only reads, so it can repeat any call on the next endpoint.</summary>
internal sealed class EtcdSource(IReadOnlyList<Uri> endpoints, SslClientAuthenticationOptions tls, TimeSpan timeout) : IDisposable
{
    /// <summary>A larger response is refused by its length, before it is read.</summary>
    private const int MaxResponseBytes = 16 << 20;

    private readonly GrpcChannel[] _channels = [.. endpoints.Select(endpoint => ChannelTo(endpoint, tls))];
    private Metadata _headers = [];
    private volatile int _current;

    public async Task LogInAsync(Credentials user)
    {
        var request = new AuthenticateRequest { Name = user.Name, Password = user.Password.Reveal() };
        var response = await CallAsync<AuthenticateRequest, AuthenticateResponse>("Auth", "Authenticate", request);
        _headers = new Metadata { { "token", response.Token } };
    }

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
        StatusCode.PermissionDenied or StatusCode.InvalidArgument =>
            $" Pass {ImportCommand.UserOption} with a user that has the role root.",
        StatusCode.Unavailable or StatusCode.Internal =>
            $" Check the URL, and for https {ImportCommand.CaOption} and the client certificate.",
        _ => "",
    };

    private async Task<TResponse> CallAsync<TRequest, TResponse>(string service, string name, TRequest request)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        var method = new Method<TRequest, TResponse>(
            MethodType.Unary, $"etcdserverpb.{service}", name, MarshallerOf<TRequest>(), MarshallerOf<TResponse>());
        var first = _current;
        for (var attempt = 1; ; attempt++)
        {
            var place = (first + attempt - 1) % _channels.Length;
            try
            {
                var options = new CallOptions(_headers, DateTime.UtcNow + timeout);
                var response = await _channels[place].CreateCallInvoker().AsyncUnaryCall(method, host: null, options, request);
                _current = place;
                return response;
            }
            catch (RpcException failure)
            {
                if (attempt == _channels.Length || failure.StatusCode is not (StatusCode.Unavailable or StatusCode.DeadlineExceeded))
                {
                    var why = failure.Status.DebugException?.GetBaseException().Message ?? failure.Status.Detail;
                    why = why.Length > 0 ? why.TrimEnd('.') : $"{failure.StatusCode}";
                    throw new NodeException(
                        $"etcd at {endpoints[place]} cannot be read: {why}.{AdviceFor(failure)}", ExitCodes.Failure, failure);
                }
            }
        }
    }
}

internal sealed record EtcdUser(string Name, IReadOnlyList<string> Roles);

internal sealed record EtcdRole(string Name, IReadOnlyList<string> Permissions);
