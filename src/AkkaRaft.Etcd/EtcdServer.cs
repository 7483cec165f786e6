using System.Net;
using Akka.Actor;
using Google.Protobuf.Reflection;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using ServiceDescriptor = Google.Protobuf.Reflection.ServiceDescriptor;

namespace AkkaRaft.Etcd;

/// <summary>Sends a message on a stream. Set <c>hasMore</c> to delay the flush until the next message.</summary>
internal delegate Task Send(IMessage message, bool hasMore = false);

/// <summary>One call of a client, over gRPC or JSON.</summary>
internal sealed record EtcdCall(LocalMember Member, EtcdOptions Options, string Token)
{
    /// <summary>Cancelled when the call ends. Set only for calls that can wait for a long time.</summary>
    public CancellationToken Ended { get; init; }

    public ValueTask<StoreResponse> WriteAsync(IMessage command)
    {
        // etcd's limit includes the header of its log entry.
        const int headerBytes = 17;
        return command.CalculateSize() + headerBytes <= Options.MaxRequestBytes
            ? Member.WriteAsync(command, Token)
            : throw EtcdErrors.Of(StoreErrors.TooLarge);
    }
}

/// <summary>Admits calls, passes them to their service, and adds the response headers. It also publishes this member's URLs.</summary>
internal sealed class EtcdServer(IServiceProvider services, EtcdOptions options, IHostApplicationLifetime lifetime, ILogger<EtcdServer> log)
    : BackgroundService
{
    public static readonly IReadOnlyList<ServiceDescriptor> Services =
    [
        .. EtcdReflection.Descriptor.Services, .. EtcdLockReflection.Descriptor.Services, .. EtcdElectionReflection.Descriptor.Services,
        .. HealthReflection.Descriptor.Services,
    ];

    private const int ElectionTimeoutsWithoutLeader = 3;

    private readonly TaskCompletionSource<LocalMember> _member = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public EtcdOptions Options => options;

    public bool IsPublished { get; private set; }

    public Task<LocalMember> MemberAsync() => _member.Task.WaitAsync(LocalMember.Timeout);

    public async Task<IMessage> UnaryAsync(MethodDescriptor method, ValueTask<IMessage> reading, HttpContext http)
    {
        try
        {
            var request = await reading;
            var call = await AdmitAsync(method, http);
            var (body, revision, _) = method.Service.Name switch
            {
                "KV" => await KeyService.HandleAsync(call, request),
                "Lease" => await LeaseService.HandleAsync(call, request),
                "Auth" => await AuthService.HandleAsync(call with { Ended = http.RequestAborted }, request),
                "Cluster" => await ClusterService.HandleAsync(call, request),
                "Lock" or "Election" => await ContendAsync(call, request, http),
                _ => await MaintenanceService.HandleAsync(call, request),
            };
            body = body switch
            {
                StoreError error => throw EtcdErrors.Of(error),
                PutResult put => new PutResponse { PrevKv = put.Previous },
                Ok => method.OutputType.Parser.ParseFrom([]),
                _ => body,
            };
            if (body is not (AlarmResponse or DefragmentResponse or MoveLeaderResponse or HealthCheckResponse))
            {
                method.OutputType.Fields[1].Accessor.SetValue(body, call.Member.Header(revision));
            }

            return body;
        }
        catch (Exception failure) when (failure is not RpcException)
        {
            throw ErrorOf(failure, http);
        }
    }

    public async Task StreamAsync(MethodDescriptor method, IAsyncEnumerable<IMessage> requests, Send send, HttpContext http)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, lifetime.ApplicationStopping);
        try
        {
            var call = await AdmitAsync(method, http) with { Ended = end.Token };
            await using var unfit = ReportsHealth(method) ? default : EndWhenUnfit(call, end);
            var serving = (method.IsClientStreaming ? null : await requests.FirstOrDefaultAsync(end.Token)) switch
            {
                HealthCheckRequest check => MaintenanceService.WatchHealthAsync(call, check, send),
                var first when method.Name == "Observe" => LockService.ObserveAsync(call, first as LeaderRequest ?? new(), send),
                _ when method.Name == "Snapshot" => MaintenanceService.SnapshotAsync(call, send),
                _ when method.Name == "Watch" => new WatchStream(call, WatchConnection.Of(http), send).RunAsync(requests),
                _ => LeaseService.KeepAliveAsync(call, requests, send),
            };
            var monitoring = MonitorAsync(call, NeedsLeader(http));
            var finished = await Task.WhenAny(serving, monitoring);
            await end.CancelAsync();

            // A send to a client that has stopped reading ends only when the request is aborted.
            await using var abort = new Timer(_ => http.Abort(), null, LocalMember.Timeout, Timeout.InfiniteTimeSpan);
            await Task.WhenAll(serving, monitoring).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await finished;
        }
        catch (Exception failure) when (failure is not RpcException)
        {
            throw ErrorOf(failure, http);
        }
    }

    public override void Dispose()
    {
        (_member.Task.IsCompletedSuccessfully ? _member.Task.Result : null)?.Dispose();
        base.Dispose();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // The actor system and the listening addresses exist only once the host has started.
        await Task.Delay(Timeout.Infinite, lifetime.ApplicationStarted).WaitAsync(stoppingToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stoppingToken.ThrowIfCancellationRequested();
        var local = LocalStore.Of(services.GetRequiredService<ActorSystem>());
        await local.WhenAttached.WaitAsync(stoppingToken);
        var member = new LocalMember(local);
        _member.SetResult(member);
        var listening = services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()?.Addresses ?? [];
        var own = new PublishMember { Name = local.Server.Settings.ServerId.Value };
        own.ClientUrls.Add(options.AdvertiseUrl is { } url ? [url] : listening);
        while (!(IsPublished = await TryPublishAsync(member, own).WaitAsync(stoppingToken)))
        {
            await Task.Delay(TimeSpan.FromSeconds(1), stoppingToken);
        }
    }

    private static bool NeedsLeader(HttpContext http) =>
        http.Request.Headers["hasleader"] == "true" || http.Request.Headers["Grpc-Metadata-Hasleader"] == "true";

    private static bool ReportsHealth(MethodDescriptor method) => method.Service.Name == "Health" || method.Name == "Status";

    /// <summary>Ends a long call when the member stops serving. A watch would otherwise stay open, and silently miss every event.</summary>
    private static CancellationTokenRegistration EndWhenUnfit(EtcdCall call, CancellationTokenSource end) =>
        call.Member.Availability.Ended.Register(end.Cancel);

    /// <summary>Keeps a stream's token alive. If the client requires a leader, ends the stream when the leader is lost.</summary>
    private static async Task MonitorAsync(EtcdCall call, bool needsLeader)
    {
        var interval = needsLeader ? call.Member.Local.Server.Settings.Protocol.ElectionTimeoutMax : TimeSpan.FromMinutes(1);
        for (var misses = 0; misses < ElectionTimeoutsWithoutLeader;)
        {
            await Task.Delay(interval, call.Ended);
            misses = needsLeader && !await call.Member.HasLeaderAsync() ? misses + 1 : 0;
            using var scope = call.Member.Local.Enter(out var store);
            call.Member.KeepAlive(store, call.Token);
        }

        throw EtcdErrors.NoLeader;
    }

    private RpcException ErrorOf(Exception failure, HttpContext http)
    {
        var error = failure switch
        {
            OperationCanceledException when lifetime.ApplicationStopping.IsCancellationRequested => EtcdErrors.Stopped,
            _ when http.RequestAborted.IsCancellationRequested || failure is IOException =>
                EtcdErrors.Of(StatusCode.Cancelled, "request canceled"),

            // Only EndWhenUnfit cancels a call otherwise. The member may have recovered since.
            OperationCanceledException when _member.Task.IsCompletedSuccessfully =>
                EtcdErrors.Of(StatusCode.Unavailable, _member.Task.Result.Availability.Refusal ?? "the member was not fit to serve"),
            _ => EtcdErrors.Of(failure),
        };
        if (error is null)
        {
            log.LogError(failure, "The call {Path} failed unexpectedly.", http.Request.Path);
        }

        return error ?? EtcdErrors.Unknown("Exception was thrown by handler.");
    }

    private async ValueTask<EtcdCall> AdmitAsync(MethodDescriptor method, HttpContext http)
    {
        var member = await MemberAsync();
        if (member.Availability.Refusal is { } why && !ReportsHealth(method))
        {
            // Clients try another endpoint after this code.
            throw EtcdErrors.Of(StatusCode.Unavailable, why);
        }

        var needsUser = http.Connection.RemoteIpAddress is { } peer && !IPAddress.IsLoopback(peer)
            && http.Features.Get<ITlsHandshakeFeature>() is null;
        if (needsUser && !member.Peek(store => store.Auth.IsEnabled))
        {
            throw EtcdErrors.Of(StatusCode.Unavailable, "only local clients are served until TLS or authentication is enabled");
        }

        if (NeedsLeader(http) && !await member.HasLeaderAsync())
        {
            throw EtcdErrors.NoLeader;
        }

        // Accept only user tokens. This excludes the tokens of members, and passwords.
        var token = (string?)http.Request.Headers["token"] ?? (string?)http.Request.Headers.Authorization ?? "";
        token = token.Length == 0 || Passwords.IsToken(token) ? token : "malformed";
        return new EtcdCall(member, options, needsUser && token.Length == 0 ? AuthTable.Anonymous : token);
    }

    private async Task<StoreResponse> ContendAsync(EtcdCall call, IMessage request, HttpContext http)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, lifetime.ApplicationStopping);
        await using var unfit = EndWhenUnfit(call, end);
        return await LockService.HandleAsync(call with { Ended = end.Token }, request);
    }

    private async Task<bool> TryPublishAsync(LocalMember member, PublishMember own)
    {
        try
        {
            await member.CatchUpAsync();
            if (member.Peek(store => store.Metadata.Members.Values.Contains(own)))
            {
                return true;
            }

            var token = member.Peek(store => store.Auth.IsEnabled) ? member.Local.Server.MemberTokens.OfLeader : "";
            return (await member.Client.ProposeAsync<StoreResponse>(new StoreRequest(own, token))).Result.Body is Ok;
        }
        catch (Exception failure) when (failure is RaftRequestException or RpcException or ObjectDisposedException)
        {
            log.LogDebug(failure, "Cannot publish this member's client URLs yet.");
            return false;
        }
    }
}
