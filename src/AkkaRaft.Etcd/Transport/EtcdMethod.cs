using AkkaRaft.Etcd.Services;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace AkkaRaft.Etcd.Transport;

/// <summary>A row of <see cref="EtcdMethods"/>: an RPC, and its paths in the JSON gateway.</summary>
/// <param name="Name">The service and the method as in the <c>.proto</c> files, such as <c>KV/Put</c>.</param>
/// <param name="Signature">The types that the handler takes and returns.</param>
/// <param name="JsonPaths">Paths below <c>/v3</c>.</param>
internal abstract record EtcdMethod(string Name, MethodSignature Signature, IReadOnlyList<string> JsonPaths)
{
    /// <summary>Whether the method is served even by a member that is unhealthy, because it is how clients find that out.</summary>
    public bool ReportsHealth { get; init; }

    public EtcdAccess Access { get; init; }

    /// <summary>Whether the method administers the cluster and not the store, so that a client's certificate may not call it.</summary>
    public bool IsForOperators => Access == EtcdAccess.Root && Name.Split('/')[0] is "Cluster" or "Maintenance";
}

/// <summary>What <see cref="EtcdGate"/> asks of a caller while authentication is on. The store may then ask for more.</summary>
internal enum EtcdAccess
{
    /// <summary>A valid token.</summary>
    User,

    /// <summary>The role root. The call is logged as an administrative act.</summary>
    Root,

    /// <summary>A valid token, unless <see cref="EtcdOptions.AllowAnonymousStatus"/> is set.</summary>
    Status,

    /// <summary>Nothing. Without a valid token, the request may have only a few kilobytes.</summary>
    Anyone,
}

/// <summary>The message types of a method, and which of them are streams.</summary>
internal sealed record MethodSignature(Type Request, Type Response, MethodType Kind);

/// <summary>A method with one request and one response.</summary>
internal abstract record UnaryMethod(string Name, MethodSignature Signature, IReadOnlyList<string> JsonPaths)
    : EtcdMethod(Name, Signature, JsonPaths)
{
    /// <summary>Serves a call. Every failure becomes an <see cref="RpcException"/>.</summary>
    public abstract Task ServeAsync(EtcdServer server, Func<ValueTask<IMessage>> read, ResponseWriter writer, HttpContext http);
}

/// <summary>A unary method whose handler returns a result, from which <c>Respond</c> makes the response.</summary>
internal sealed record UnaryMethod<TRequest, TResult, TResponse>(
    string Name,
    IReadOnlyList<string> JsonPaths,
    Func<EtcdCall, TRequest, ValueTask<TResult>> Handle,
    Func<EtcdCall, TResult, TResponse> Respond)
    : UnaryMethod(Name, new MethodSignature(typeof(TRequest), typeof(TResponse), MethodType.Unary), JsonPaths)
    where TResponse : IMessage
{
    public override async Task ServeAsync(EtcdServer server, Func<ValueTask<IMessage>> read, ResponseWriter writer, HttpContext http)
    {
        EtcdCall? call = null;
        try
        {
            call = await server.AdmitAsync(this, http);
            var request = (TRequest)await read();
            var result = await Handle(call, request);

            // The end of the call flushes a small response, together with the trailers.
            await writer.SendAsync(call, Respond(call, result), hasMore: true);
        }
        catch (Exception failure) when (failure is not RpcException)
        {
            throw server.ErrorOf(failure, http);
        }
        finally
        {
            call?.Room.Release();
        }
    }
}

/// <summary>A method with a stream of responses. <see cref="EtcdServer.StreamAsync"/> serves it.</summary>
internal sealed record StreamMethod(
    string Name,
    MethodSignature Signature,
    IReadOnlyList<string> JsonPaths,
    Func<EtcdCall, IAsyncEnumerable<IMessage>, Send<IMessage>, Task> Handle)
    : EtcdMethod(Name, Signature, JsonPaths);
