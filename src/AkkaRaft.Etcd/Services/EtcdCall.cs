using AkkaRaft.KeyValue.Auth;
using AkkaRaft.KeyValue.Client;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.Messages;
using AkkaRaft.Transport;
using Google.Protobuf;
using Grpc.AspNetCore.Server;
using Microsoft.AspNetCore.Http;

namespace AkkaRaft.Etcd.Services;

/// <summary>Sends a message on a stream, and may empty it. Set <c>hasMore</c> to delay the flush until the next message.</summary>
internal delegate Task Send<in T>(T message, bool hasMore = false);

/// <summary>One call of a client, over gRPC or JSON.</summary>
internal sealed record EtcdCall(LocalMember Member, EtcdOptions Options, Secret Token, HttpContext Http)
{
    // etcd's limit on the size of a request includes the header of its log entry.
    private const int EntryHeaderBytes = 17;

    /// <summary>With less time, even an idle member would drop a request, and report that as overload.</summary>
    private static readonly TimeSpan MinTimeLeft = TimeSpan.FromMilliseconds(250);

    /// <summary>Cancelled when the call ends or the member stops serving. Set only for streams, locks and elections.</summary>
    public CancellationToken Ended { get; init; }

    /// <summary>The service and the method, such as <c>KV/Put</c>.</summary>
    public required string Method { get; init; }

    /// <summary>The caller's login. Null without a valid token.</summary>
    public required UserLogin? Login { get; init; }

    public required AccessLog Log { get; init; }

    public required ResponseRoom Room { get; init; }

    /// <inheritdoc cref="ClientRequest.IsUrgent" />
    public bool IsUrgent { get; init; }

    public LocalClient Store => Member.Store;

    public Caller Caller => new(Token, Flow: EtcdConnection.Of(Http)!.GetHashCode(), TimeLeft, IsUrgent, Cancellation)
    {
        // A lock or a campaign waits after its read. It would keep the room that the lock's next holder needs.
        Room = OutlivesCaller ? null : Room,
    };

    /// <summary>Whether the call may write after its caller has left. A lock or a campaign must still delete its key.</summary>
    private bool OutlivesCaller => Ended.CanBeCanceled;

    private CancellationToken Cancellation => OutlivesCaller ? default : Http.RequestAborted;

    private TimeSpan TimeLeft
    {
        get
        {
            var deadline = OutlivesCaller ? null : Http.Features.Get<IServerCallContextFeature>()?.ServerCallContext.Deadline;
            var left = deadline - DateTime.UtcNow ?? LocalClient.Timeout;
            return TimeSpan.FromTicks(Math.Clamp(left.Ticks, MinTimeLeft.Ticks, LocalClient.Timeout.Ticks));
        }
    }

    /// <summary>A response's header. Responses that are not about the store have the revision 0.</summary>
    public ResponseHeader Header(long revision = 0) => Member.Header(revision);

    /// <summary>Commits a command. The response may be an error of the store.</summary>
    public ValueTask<StoreResponse> WriteAsync(IMessage command)
    {
        if (command.CalculateSize() + EntryHeaderBytes > Options.MaxRequestBytes)
        {
            throw EtcdErrors.Of(StoreErrors.TooLarge);
        }

        return Member.Local.Check(command, Token).Error is null ? Store.WriteAsync(command, Caller) : WriteIfAdmittedAsync(command);
    }

    /// <summary>Commits a command whose response consists of a header. Throws if the store refuses it.</summary>
    public async ValueTask<ResponseHeader> CommitAsync(IMessage command)
    {
        var response = await WriteAsync(command);
        return Header(response.OrThrow().Revision);
    }

    /// <summary>Throws unless the caller may send a command.</summary>
    public async ValueTask RequireAdmittedAsync(IMessage command)
    {
        if (await WhyRefusedAsync(command) is { } error)
        {
            throw EtcdErrors.Of(error);
        }
    }

    public ValueTask<StoreResponse> QueryAsync(IMessage query) => Store.QueryAsync(query, Token);

    /// <summary>Checks with a linearizable read that the caller is root. The gate has asked only this member, which may lag.</summary>
    public Task RequireRootAsync() => Store.RequireRootAsync(Token);

    public void LogRefusal(StoreError error, UserLogin? login = null, string advice = "")
    {
        if (AccessChecks.KindOf(error) is { } kind)
        {
            Log.Refused(kind, EtcdConnection.Of(Http)!.CallerOf((login ?? Login)?.User), Method, error.Text + advice);
        }
    }

    private async ValueTask<StoreResponse> WriteIfAdmittedAsync(IMessage command) =>
        await WhyRefusedAsync(command) is { } error ? new StoreResponse(error, Revision: 0) : await Store.WriteAsync(command, Caller);

    /// <summary>Checks the caller's permission on this member, and logs a refusal.</summary>
    /// <remarks>The leader would refuse the command too, but only this member knows the caller's address.</remarks>
    private async ValueTask<StoreError?> WhyRefusedAsync(IMessage command)
    {
        var admission = await Store.CheckAsync(command, Token);
        if (admission.Error is { } error)
        {
            LogRefusal(error, admission.Login);
        }

        return admission.Error;
    }
}
