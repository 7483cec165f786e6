using System.Runtime.CompilerServices;
using Google.Protobuf.Reflection;
using Grpc.AspNetCore.Server.Model;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace AkkaRaft.Etcd;

/// <summary>Binds every method in the <c>.proto</c> files to <see cref="EtcdServer"/>, which the JSON gateway also calls.</summary>
internal sealed class GrpcBinding(EtcdOptions options) : IServiceMethodProvider<EtcdServer>
{
    private static readonly WriteOptions Buffered = new(WriteFlags.BufferHint);

    public static void Map(IEndpointRouteBuilder endpoints)
    {
        endpoints.MapGrpcService<EtcdServer>();
        foreach (var service in EtcdServer.Services)
        {
            endpoints.MapPost($"/{service.FullName}/{{method}}", http =>
            {
                var method = Uri.EscapeDataString($"{http.GetRouteValue("method")}");
                http.Response.ContentType = "application/grpc";
                http.Response.Headers.GrpcStatus = $"{StatusCode.Unimplemented:D}";
                http.Response.Headers.GrpcMessage = $"unknown method {method} for service {service.FullName}";
                return Task.CompletedTask;
            });
        }
    }

    void IServiceMethodProvider<EtcdServer>.OnServiceMethodDiscovery(ServiceMethodProviderContext<EtcdServer> context)
    {
        foreach (var method in EtcdServer.Services.SelectMany(service => service.Methods))
        {
            var parser = method.InputType.Parser.WithDiscardUnknownFields(true);
            var marshaller = new Marshaller<IMessage>(Write, source => Read(parser, source));

            // A single request is read as a stream too. Otherwise gRPC reports an invalid frame as an exception of the handler.
            var type = method.IsServerStreaming ? MethodType.DuplexStreaming : MethodType.ClientStreaming;
            var bound = new Method<IMessage, IMessage>(type, method.Service.FullName, method.Name, marshaller, marshaller);
            if (method.IsClientStreaming)
            {
                context.AddDuplexStreamingMethod(bound, [], (server, requests, responses, call) =>
                    server.StreamAsync(method, ReadAllAsync(requests), SenderOf(responses), call.GetHttpContext()));
            }
            else if (method.IsServerStreaming)
            {
                context.AddDuplexStreamingMethod(bound, [], async (server, requests, responses, call) => await server.StreamAsync(
                    method, AsyncEnumerable.Repeat(await ReadOneAsync(requests), 1), SenderOf(responses), call.GetHttpContext()));
            }
            else
            {
                context.AddClientStreamingMethod(bound, [], (server, requests, call) =>
                    server.UnaryAsync(method, ReadOneAsync(requests), call.GetHttpContext()));
            }
        }
    }

    private static async IAsyncEnumerable<IMessage> ReadAllAsync(
        IAsyncStreamReader<IMessage> requests, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        while (await NextAsync(requests, cancellationToken) is { } request)
        {
            yield return request;
        }
    }

    private static async ValueTask<IMessage> ReadOneAsync(IAsyncStreamReader<IMessage> requests) =>
        await NextAsync(requests) is { } request && await NextAsync(requests) is null
            ? request
            : throw new RpcException(new(StatusCode.Internal, "grpc: exactly one request is expected"));

    private static async ValueTask<IMessage?> NextAsync(IAsyncStreamReader<IMessage> requests, CancellationToken cancellation = default)
    {
        try
        {
            return await requests.MoveNext(cancellation) ? requests.Current : null;
        }
        catch (Exception failure) when (failure is InvalidDataException or IOException)
        {
            throw new RpcException(new(StatusCode.Internal, $"grpc: cannot read the request: {failure.Message}"));
        }
    }

    private static Send SenderOf(IServerStreamWriter<IMessage> responses) => (message, hasMore) =>
    {
        responses.WriteOptions = hasMore ? Buffered : null;
        return responses.WriteAsync(message);
    };

    private static void Write(IMessage message, SerializationContext target)
    {
        target.SetPayloadLength(message.CalculateSize());
        message.WriteTo(target.GetBufferWriter());
        target.Complete();
    }

    private IMessage Read(MessageParser parser, DeserializationContext source)
    {
        try
        {
            var (size, max) = (source.PayloadLength, options.MaxMessageBytes);
            return size <= max
                ? parser.ParseFrom(source.PayloadAsReadOnlySequence())
                : throw new RpcException(new(StatusCode.ResourceExhausted, $"grpc: received message larger than max ({size} vs. {max})"));
        }
        catch (InvalidProtocolBufferException failure)
        {
            throw new RpcException(new(StatusCode.Internal, $"grpc: error unmarshalling request: {failure.Message}"));
        }
    }
}
