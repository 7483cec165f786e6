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
            var type = method.IsClientStreaming ? MethodType.DuplexStreaming
                : method.IsServerStreaming ? MethodType.ServerStreaming : default;
            var bound = new Method<IMessage, IMessage>(type, method.Service.FullName, method.Name, marshaller, marshaller);
            if (method.IsClientStreaming)
            {
                context.AddDuplexStreamingMethod(bound, [], (server, requests, responses, call) =>
                    server.StreamAsync(method, ReadAllAsync(requests), SenderOf(responses), call.GetHttpContext()));
            }
            else if (method.IsServerStreaming)
            {
                context.AddServerStreamingMethod(bound, [], (server, request, responses, call) =>
                    server.StreamAsync(method, AsyncEnumerable.Repeat(request, 1), SenderOf(responses), call.GetHttpContext()));
            }
            else
            {
                context.AddUnaryMethod(bound, [], (server, request, call) => server.UnaryAsync(method, request, call.GetHttpContext()));
            }
        }
    }

    private static async IAsyncEnumerable<IMessage> ReadAllAsync(
        IAsyncStreamReader<IMessage> requests, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        while (await requests.MoveNext(cancellationToken))
        {
            yield return requests.Current;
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
