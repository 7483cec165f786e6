using System.Net.Security;
using Akka.Actor;
using AkkaRaft.Diagnostics;
using AkkaRaft.Etcd.Services;
using AkkaRaft.KeyValue.Client;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.Transport;
using Google.Protobuf;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using KestrelServerOptions = Microsoft.AspNetCore.Server.Kestrel.Core.KestrelServerOptions;

namespace AkkaRaft.Etcd.Transport;

/// <summary>What all calls share: admission, the lifetime of streams, and errors. It also publishes this member's URLs.</summary>
internal sealed class EtcdServer(
    IServiceProvider services, EtcdOptions options, EtcdGate gate, EtcdListeners listeners, IHostApplicationLifetime lifetime,
    ILoggerFactory loggers) : BackgroundService
{
    /// <summary>The category of the API's log lines. Hosts filter their logs by this name, so it does not follow the namespace.</summary>
    public const string LogCategory = "AkkaRaft.Etcd.EtcdServer";

    // As in etcd, a stream that requires a leader outlasts an ordinary election.
    private const int ElectionTimeoutsWithoutLeader = 3;

    // Tokens last five minutes, so this is early enough.
    private static readonly TimeSpan KeepAliveInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan PublishRetryAfter = TimeSpan.FromSeconds(1);

    private readonly ILogger _logger = loggers.CreateLogger(LogCategory);
    private readonly RepeatedEntries _failures = new();
    private readonly TaskCompletionSource<LocalMember> _member = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _hasServed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>A request in progress is in memory up to three times, so requests get only an eighth of what the process may use.</summary>
    private readonly RequestBudget _budget = new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 8);

    public EtcdOptions Options => options;

    public EtcdGate Gate => gate;

    /// <summary>Whether the member list has this member's client URLs.</summary>
    public bool IsPublished { get; private set; }

    /// <summary>This server as a member. Null until the local server has started.</summary>
    private LocalMember? Member => _member.Task.IsCompletedSuccessfully ? _member.Task.Result : null;

    public Task<LocalMember> MemberAsync() => _member.Task.WaitAsync(LocalClient.Timeout);

    public Reservation ReservationFor(HttpContext http) => new(_budget, http, TimeProvider.System);

    /// <summary>
    /// A connection middleware. It holds HTTP/2 connections until this member has reached a leader once. A gRPC client meanwhile uses its
    /// other endpoints, or waits quietly; it would repeat refused calls in a tight loop. Probes and JSON over HTTP/1.1 are answered at
    /// once, with an error.
    /// </summary>
    public async Task HoldUntilServingAsync(ConnectionContext connection, Func<Task> next)
    {
        var protocol = connection.Features.Get<ITlsApplicationProtocolFeature>()?.ApplicationProtocol ?? default;
        if (!_hasServed.Task.IsCompleted && protocol.Span.SequenceEqual(SslApplicationProtocol.Http2.Protocol.Span))
        {
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(connection.ConnectionClosed, lifetime.ApplicationStopping);
            await _hasServed.Task.WaitAsync(ended.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (ended.IsCancellationRequested)
            {
                return;
            }
        }

        await next();
    }

    /// <summary>Checks that this member may serve a call, and that the caller may make it. Call this before reading the request.</summary>
    public async ValueTask<EtcdCall> AdmitAsync(EtcdMethod method, HttpContext http)
    {
        var member = await MemberAsync();
        if (member.Availability.Refusal is { } why && !method.ReportsHealth)
        {
            // Clients try another endpoint after this code.
            throw EtcdErrors.Of(StatusCode.Unavailable, why);
        }

        if (NeedsLeader(http) && !await member.HasLeaderAsync())
        {
            throw EtcdErrors.NoLeader;
        }

        return await gate.AdmitAsync(member, method, http);
    }

    /// <summary>Serves a stream. Every failure becomes an <see cref="RpcException"/>.</summary>
    public async Task StreamAsync(StreamMethod method, IAsyncEnumerable<IMessage> requests, ResponseWriter writer, HttpContext http)
    {
        await using var end = new CallEnd(http);
        ResponseRoom? room = null;
        try
        {
            var call = await AdmitAsync(method, http) with { Ended = end.Token };
            room = call.Room;
            room.Ended = end.Token;
            if (!method.ReportsHealth)
            {
                end.CancelWhenUnhealthy(call.Member);
            }

            var serving = method.Handle(call, requests, (response, hasMore) => writer.SendAsync(call, response, hasMore));
            var monitoring = MonitorAsync(call, NeedsLeader(http));
            var loggedIn = EndWithLoginAsync(call);
            var finished = await Task.WhenAny(serving, monitoring, loggedIn);
            await end.CancelAsync();

            // A send to a client that has stopped reading ends only when the request is aborted.
            await using var abort = new Timer(_ => http.Abort(), null, LocalClient.Timeout, Timeout.InfiniteTimeSpan);
            await Task.WhenAll(serving, monitoring, loggedIn).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await finished;
        }
        catch (Exception failure) when (failure is not RpcException)
        {
            throw ErrorOf(failure, http);
        }
        finally
        {
            room?.Release();
        }
    }

    /// <summary>Translates a failure for the client, and logs it if it is unexpected.</summary>
    public RpcException ErrorOf(Exception failure, HttpContext http)
    {
        if (failure is OperationCanceledException && lifetime.ApplicationStopping.IsCancellationRequested)
        {
            return EtcdErrors.Stopped;
        }

        if (failure is BadHttpRequestException { StatusCode: StatusCodes.Status413PayloadTooLarge })
        {
            return EtcdErrors.Of(StoreErrors.TooLarge);
        }

        if (failure is AccessRefusedException refused)
        {
            http.Features.Get<EtcdCall>()?.LogRefusal(refused.Error);
        }

        if (http.RequestAborted.IsCancellationRequested || failure is IOException)
        {
            return EtcdErrors.Of(StatusCode.Cancelled, "request canceled");
        }

        // At its deadline, gRPC completes the response before it aborts the request. A send in between throws InvalidOperationException.
        if (http.Features.Get<IServerCallContextFeature>()?.ServerCallContext.Deadline <= DateTime.UtcNow)
        {
            return EtcdErrors.Of(StatusCode.DeadlineExceeded, "context deadline exceeded");
        }

        if (failure is OperationCanceledException && Member is { } member)
        {
            // Only CallEnd.CancelWhenUnhealthy cancels a call otherwise. The member may have recovered since.
            return EtcdErrors.Of(StatusCode.Unavailable, member.Availability.Refusal ?? "the member was unhealthy");
        }

        if (EtcdErrors.Of(failure) is { } known)
        {
            return known;
        }

        var path = http.Request.Path;
        var now = TimeSpan.FromMilliseconds(Environment.TickCount64);
        if (_failures.Admits(Akka.Event.LogLevel.ErrorLevel, path, failure, now, out var repeats))
        {
            _logger.LogError(ShortenedException.Of(failure), "The call {Path} failed unexpectedly.{Repeats}", path, repeats);
        }

        return EtcdErrors.Unknown("Exception was thrown by handler.");
    }

    /// <exception cref="InvalidOperationException">The API has no port, so it would answer nobody.</exception>
    public override Task StartAsync(CancellationToken cancellationToken)
    {
        // Reading the options runs the host's calls of ListenEtcd, also if a test server has replaced Kestrel.
        _ = services.GetRequiredService<IOptions<KestrelServerOptions>>().Value;
        return listeners.Listeners.Count > 0
            ? base.StartAsync(cancellationToken)
            : throw new InvalidOperationException(
                "The etcd API has no port. Call builder.WebHost.ConfigureKestrel(kestrel => kestrel.ListenEtcd(endpoint)).");
    }

    public override void Dispose()
    {
        Member?.Dispose();
        base.Dispose();
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // The actor system and the listening addresses exist only once the host has started.
        await Task.Delay(Timeout.Infinite, lifetime.ApplicationStarted).WaitAsync(stoppingToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stoppingToken.ThrowIfCancellationRequested();
        var system = services.GetRequiredService<ActorSystem>();

        // WithRaft and akkaraft have done this already, but a plain Raft.Start cannot know of these ports.
        Exposure.Of(system).Add(listeners.Listeners);
        var local = LocalStore.Of(system);
        await local.WhenAttached.WaitAsync(stoppingToken);
        var member = new LocalMember(local);
        _member.SetResult(member);
        await member.Store.WhenCaughtUpAsync(stoppingToken);
        gate.OnCaughtUp(local);

        // A cluster that cannot write its first limits, for example on full disks, must still serve reads.
        await Task.WhenAny(local.WhenLimited, Task.Delay(LocalClient.Timeout, stoppingToken));
        _hasServed.SetResult();
        var urls = ClientUrls();
        while (!await TryPublishAsync(member, urls).WaitAsync(stoppingToken))
        {
            await Task.Delay(PublishRetryAfter, stoppingToken);
        }

        IsPublished = true;
    }

    private static bool NeedsLeader(HttpContext http) =>
        http.Request.Headers["hasleader"] == "true" || http.Request.Headers["Grpc-Metadata-Hasleader"] == "true";

    /// <summary>Fails when the stream's user gets a new password, or is deleted.</summary>
    private static async Task EndWithLoginAsync(EtcdCall call)
    {
        var local = call.Member.Local;
        while (true)
        {
            var change = call.Login is null ? Task.Delay(Timeout.Infinite, call.Ended) : local.WhenUsersChange;
            if (local.HasEnded(call.Login))
            {
                throw new AccessRefusedException(StoreErrors.InvalidToken);
            }

            await change.WaitAsync(call.Ended);
        }
    }

    /// <summary>Keeps a stream's token alive. If the client requires a leader, ends the stream when the leader is lost.</summary>
    private static async Task MonitorAsync(EtcdCall call, bool needsLeader)
    {
        var interval = needsLeader ? call.Member.Local.Server.Settings.Protocol.ElectionTimeoutMax : KeepAliveInterval;
        var misses = 0;
        while (misses < ElectionTimeoutsWithoutLeader)
        {
            await Task.Delay(interval, call.Ended);
            var lacksLeader = needsLeader && !await call.Member.HasLeaderAsync();
            misses = lacksLeader ? misses + 1 : 0;
            call.Store.KeepAlive(call.Token);
        }

        throw EtcdErrors.NoLeader;
    }

    private List<string> ClientUrls() => options.AdvertiseUrl is { } url ? [url] : [.. listeners.Urls];

    private async Task<bool> TryPublishAsync(LocalMember member, List<string> urls)
    {
        try
        {
            await member.Store.CatchUpAsync();
            var server = member.Local.Server;
            var id = server.Settings.ServerId;
            if (member.Local.ClientUrlsOf(id) is { } published && published.SequenceEqual(urls))
            {
                return true;
            }

            var token = member.Local.IsAuthEnabled ? server.MemberTokens.OfLeader : default;
            var publish = new StoreRequest(new PublishMember { Name = id.Value, ClientUrls = { urls } }, token);
            var committed = await member.RaftClient.ProposeAsync<StoreResponse>(publish);
            return committed.Result.Body is Ok;
        }
        catch (Exception failure) when (failure is RaftRequestException or ObjectDisposedException)
        {
            _logger.LogDebug(failure, "Cannot publish this member's client URLs yet.");
            return false;
        }
    }
}
