using System.Buffers.Binary;
using System.Net;
using Akka.Actor;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.Etcd.Services;
using AkkaRaft.KeyValue.Auth;
using AkkaRaft.KeyValue.Client;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.Messages;
using AkkaRaft.Transport;
using Grpc.Core;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaRaft.Etcd.Transport;

/// <summary>
/// Decides who gets into the etcd API: first the connection, then each request, and then its token. All that happens before a body is read.
/// </summary>
internal sealed class EtcdGate
{
    /// <summary>Room for a login. A caller without a token can send nothing else.</summary>
    public const int MaxUnauthenticatedBytes = 16 * 1024;

    /// <summary>How many calls a new client may begin while its first token is being checked.</summary>
    private const int MaxPendingCalls = 128;

    /// <summary>
    /// The etcd API gets one of this many parts of the free file descriptors. The Akka port and the HTTP port have their own shares.
    /// </summary>
    private const int DescriptorParts = 2;

    /// <summary>A token that the store will refuse as invalid.</summary>
    private const string MalformedToken = "malformed";

    /// <summary>The size of a TLS record's header, which ends with the length of the rest (RFC 8446, section 5.1).</summary>
    private const int TlsHeaderBytes = 5;

    private const string BearerPrefix = "Bearer ";

    private readonly EtcdOptions _options;
    private readonly Lazy<AccessLog> _log;
    private readonly ConnectionGate _connections;
    private readonly FairWorker _handshakes = new("etcd-handshakes");
    private volatile LocalStore? _store;

    public EtcdGate(IServiceProvider services, EtcdOptions options)
    {
        _options = options;

        // The actor system exists only once the host has started.
        _log = new Lazy<AccessLog>(() => new AccessLog(services.GetRequiredService<ActorSystem>(), AccessLog.EtcdPort));
        var limits = new ConnectionLimits(options.MaxConnections, options.MaxPendingConnections)
        {
            TotalAdvice = ". Raise max-connections (MaxConnections), and the process's limit on open files",
            PendingAdvice = ". Raise max-pending-connections (MaxPendingConnections) if many clients share it",
        };
        _connections = new ConnectionGate(limits.WithinDescriptors(DescriptorParts), () => Log, TimeProvider.System);
    }

    public AccessLog Log => _log.Value;

    /// <summary>Gives the gate a store that has caught up. Until the store has caught up, authentication counts as on.</summary>
    public void OnCaughtUp(LocalStore store) => _store = store;

    /// <summary>The first connection middleware. It marks the connection, and holds its place at the gate.</summary>
    public Task EnterAsync(ConnectionContext context, bool needsCertificate, Func<Task> next) =>
        GatedConnections.ServeAsync(_connections, context, (address, ticket) =>
        {
            var connection = new EtcdConnection(address, ticket);
            context.Features.Set(connection);
            if (!needsCertificate && _store is { IsAuthEnabled: false } && IsTrusted(connection))
            {
                ticket.Admit();
            }

            return next();
        });

    /// <summary>The connection middleware before TLS. It keeps a burst of handshakes out of the thread pool.</summary>
    public async Task QueueHandshakeAsync(ConnectionContext context, Func<Task> next)
    {
        if (await FirstBytes.PeekAsync(context, TlsHeaderBytes) is not { } header)
        {
            return;
        }

        // The turn must begin with the whole ClientHello. The check of a client's certificate comes later, and stays in the thread pool:
        // with a host's own options, it may wait for a download.
        var helloBytes = header[0] == TcpConnection.TlsHandshakeType ? BinaryPrimitives.ReadUInt16BigEndian(header.AsSpan(^2)) : 0;
        if (await FirstBytes.PeekAsync(context, TlsHeaderBytes + helloBytes) is null)
        {
            return;
        }

        var address = context.Features.GetRequiredFeature<EtcdConnection>().Ticket.Address;
        await _handshakes.RunAsync(address, () => context.ConnectionClosed.IsCancellationRequested ? Task.CompletedTask : next());
    }

    /// <summary>The connection middleware after TLS, for a listener that checks the certificates of its clients.</summary>
    public static Task OnHandshakeAsync(ConnectionContext context, Func<Task> next)
    {
        if (context.Features.Get<ITlsConnectionFeature>()?.ClientCertificate is { } certificate)
        {
            var connection = context.Features.GetRequiredFeature<EtcdConnection>();
            connection.Certificate = certificate.Subject;

            // Kestrel keeps no intermediate certificates. The program has recorded them during the handshake.
            if (connection.Chain.Count == 0)
            {
                connection.Chain = [certificate.RawData];
            }

            connection.Ticket.Admit();
        }

        return next();
    }

    /// <summary>Wraps each endpoint of the API.</summary>
    public Task ServeAsync(HttpContext http, RequestDelegate serve)
    {
        if (EtcdConnection.Of(http) is not { } connection)
        {
            var caller = AccessLog.CallerOf($"{http.Connection.RemoteIpAddress}");
            var why = $"it came to port {http.Connection.LocalPort}, and the etcd API answers only on the ports of ListenEtcd";
            Log.Refused(RefusalKind.Closed, caller, "a request", why);
            http.Response.StatusCode = StatusCodes.Status404NotFound;
            return Task.CompletedTask;
        }

        // A stream may be silent for hours. An unauthenticated caller has the deadline of its connection instead.
        http.Features.Get<IHttpMinRequestBodyDataRateFeature>()?.MinDataRate = null;
        return connection.Ticket.IsPending ? ServePendingAsync(connection, http, serve) : serve(http);
    }

    /// <summary>Checks a call's token, and records an administrative call.</summary>
    /// <exception cref="RpcException">The call is refused.</exception>
    public async ValueTask<EtcdCall> AdmitAsync(LocalMember member, EtcdMethod method, HttpContext http)
    {
        var connection = EtcdConnection.Of(http)!;
        var needsUser = !IsTrusted(connection);
        if (needsUser && !member.Local.IsAuthEnabled)
        {
            const string why = $"only clients on the member's own machine are served. {EtcdListeners.HowToClose}."
                + " To serve anyone, set allow-unauthenticated (AllowUnauthenticated)";
            Log.Refused(RefusalKind.Closed, connection.CallerOf(user: null), method.Name, why);

            // Clients try another endpoint after this code.
            throw EtcdErrors.Of(StatusCode.Unavailable, why);
        }

        if (method.IsForOperators && HasClientRole(connection, http))
        {
            Log.Refused(RefusalKind.Role, connection.CallerOf(user: null), method.Name, ClientPermissions.Denied);
            throw EtcdErrors.Of(StatusCode.PermissionDenied, $"permission denied: {ClientPermissions.Denied}");
        }

        var token = await TokenOfAsync(member, method, http, needsUser);
        var isOpen = method.Access == EtcdAccess.Anyone || (method.Access == EtcdAccess.Status && _options.AllowAnonymousStatus);
        var check = new CheckToken { NeedsRoot = method.Access == EtcdAccess.Root };

        // A watch may carry a token that this member does not know yet. Its connection must be admitted all the same.
        var hasToken = !token.IsEmpty && token != AuthTable.Anonymous;
        var mayCatchUp = !isOpen || (hasToken && !method.ReportsHealth);
        var admission = mayCatchUp ? await member.Store.CheckAsync(check, token) : member.Local.Check(check, token);
        var call = new EtcdCall(member, _options, token, http)
        {
            Method = method.Name,
            Login = admission.Login,
            Log = Log,
            Room = new ResponseRoom(member, http),
        };
        http.Features.Set(call);
        if (admission.Login is not null || (admission.Error is null && _store is not null))
        {
            connection.Ticket.Admit();
        }

        if (admission.Error is { } error && !isOpen)
        {
            const string advice = ". For a client that cannot log in first, set allow-anonymous-status (AllowAnonymousStatus)";
            call.LogRefusal(error, advice: method.Access == EtcdAccess.Status ? advice : "");
            throw EtcdErrors.Of(error);
        }

        if (admission.Error is not null && http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } body)
        {
            body.MaxRequestBodySize = MaxUnauthenticatedBytes;
        }

        if (method.Access == EtcdAccess.Root)
        {
            Log.Admitted(connection.CallerOf(admission.Login?.User), method.Name);
        }

        return call;
    }

    /// <summary>Whether the caller's certificate is a client's on the Akka port. It must not get more on this one.</summary>
    private static bool HasClientRole(EtcdConnection connection, HttpContext http) =>
        http.RequestServices.GetRequiredService<ActorSystem>().Settings.Setup.Get<RemotingCertificates>() is { HasValue: true } tls
        && tls.Value.IsClients(connection.Chain);

    private static async ValueTask<Secret> TokenOfAsync(LocalMember member, EtcdMethod method, HttpContext http, bool needsUser)
    {
        var token = (string?)http.Request.Headers["token"] ?? (string?)http.Request.Headers.Authorization ?? "";
        token = token.StartsWith(BearerPrefix, StringComparison.Ordinal) ? token[BearerPrefix.Length..] : token;
        if (token.Length == 0)
        {
            return needsUser ? AuthTable.Anonymous : "";
        }

        if (!needsUser && !member.Local.IsAuthEnabled)
        {
            // As in etcd, a token is ignored while authentication is off. But this member may not know yet that it was turned on.
            if (!method.ReportsHealth)
            {
                await member.Store.CatchUpAsync();
            }

            if (!member.Local.IsAuthEnabled)
            {
                return "";
            }
        }

        // Accept only user tokens. This excludes the tokens of members, and proofs of passwords.
        return Passwords.IsToken(token) ? token : MalformedToken;
    }

    /// <summary>Whether a caller is served while authentication is off.</summary>
    private bool IsTrusted(EtcdConnection connection) =>
        connection.Certificate is not null || IPAddress.IsLoopback(connection.Address) || _options.AllowUnauthenticated;

    private async Task ServePendingAsync(EtcdConnection connection, HttpContext http, RequestDelegate serve)
    {
        try
        {
            if (connection.Ticket.BeginCall() <= MaxPendingCalls)
            {
                await serve(http);
                return;
            }

            var why = $"its connection has {MaxPendingCalls} open calls, and none with a valid token";
            Log.Refused(RefusalKind.Limit, connection.CallerOf(user: null), "a request", why);
            http.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        }
        finally
        {
            connection.Ticket.EndCall();
        }
    }
}
