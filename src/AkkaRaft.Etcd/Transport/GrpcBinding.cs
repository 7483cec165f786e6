using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;

namespace AkkaRaft.Etcd.Transport;

/// <summary>Serves the methods of the <see cref="MethodTable"/> over gRPC.</summary>
internal sealed class GrpcBinding(MethodTable table) : IServiceMethodProvider<EtcdServer>
{
    public static void Map(IEndpointRouteBuilder endpoints)
    {
        endpoints.MapGrpcService<EtcdServer>();

        // Answer unknown methods of these services as etcd does. Other services may belong to the host.
        foreach (var service in MethodTable.Services)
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
        foreach (var (descriptor, method) in table.Methods)
        {
            var parser = descriptor.InputType.Parser.WithDiscardUnknownFields(true);
            var marshaller = new Marshaller<IMessage>(Write, source => Read(descriptor.InputType, parser, source));

            // A single request is read as a stream too. Otherwise gRPC reports an invalid frame as an exception of the handler.
            // A single response is written as a stream, so that the handler knows when the client has taken it.
            var service = descriptor.Service.FullName;
            var bound = new Method<IMessage, IMessage>(MethodType.DuplexStreaming, service, descriptor.Name, marshaller, marshaller);
            context.AddDuplexStreamingMethod(bound, [], (server, requests, responses, call) =>
            {
                var reader = new GrpcRequests(server, requests, call);
                var writer = new GrpcResponses(responses, call);
                var http = call.GetHttpContext();
                if (method is UnaryMethod unary)
                {
                    return unary.ServeAsync(server, () => reader.ReadOneAsync(), writer, http);
                }

                var all = descriptor.IsClientStreaming ? reader.ReadAllAsync() : reader.ReadOneLaterAsync();
                return server.StreamAsync((StreamMethod)method, all, writer, http);
            });
        }
    }

    private static void Write(IMessage message, SerializationContext target)
    {
        target.SetPayloadLength(message.CalculateSize());
        message.WriteTo(target.GetBufferWriter());
        target.Complete();
    }

    private static IMessage Read(MessageDescriptor type, MessageParser parser, DeserializationContext source)
    {
        try
        {
            var payload = source.PayloadAsReadOnlySequence();
            ListLimit.Check(payload, type);
            return parser.ParseFrom(payload);
        }
        catch (InvalidProtocolBufferException failure)
        {
            throw new RpcException(new(StatusCode.Internal, $"grpc: error unmarshalling request: {failure.Message}"));
        }
    }
}
