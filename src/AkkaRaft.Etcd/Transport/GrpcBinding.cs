using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using AkkaRaft.Etcd.Services;
using Google.Protobuf;
using Grpc.AspNetCore.Server.Model;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace AkkaRaft.Etcd.Transport;

/// <summary>Serves the methods of the <see cref="MethodTable"/> over gRPC.</summary>
internal sealed class GrpcBinding(EtcdOptions options, MethodTable table) : IServiceMethodProvider<EtcdServer>
{
    private static readonly WriteOptions Buffered = new(WriteFlags.BufferHint);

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
            var marshaller = new Marshaller<IMessage>(Write, source => Read(parser, source));

            // A single request is read as a stream too. Otherwise gRPC reports an invalid frame as an exception of the handler.
            var type = descriptor.IsServerStreaming ? MethodType.DuplexStreaming : MethodType.ClientStreaming;
            var bound = new Method<IMessage, IMessage>(type, descriptor.Service.FullName, descriptor.Name, marshaller, marshaller);
            switch (method)
            {
                case UnaryMethod unary:
                    context.AddClientStreamingMethod(bound, [], (server, requests, call) =>
                    {
                        var http = call.GetHttpContext();
                        return unary.ServeAsync(server, () => ReadWithinAsync(server.Budget, requests, http), http);
                    });
                    break;
                case StreamMethod stream when descriptor.IsClientStreaming:
                    context.AddDuplexStreamingMethod(bound, [], (server, requests, responses, call) =>
                        server.StreamAsync(stream, ReadAllAsync(requests), SenderOf(responses), call.GetHttpContext()));
                    break;
                case StreamMethod stream:
                    context.AddDuplexStreamingMethod(bound, [], (server, requests, responses, call) =>
                        server.StreamAsync(stream, ReadOneLaterAsync(requests), SenderOf(responses), call.GetHttpContext()));
                    break;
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

    /// <summary>Wraps a single request in a stream, so that nothing is read until the call has been admitted.</summary>
    private static async IAsyncEnumerable<IMessage> ReadOneLaterAsync(
        IAsyncStreamReader<IMessage> requests, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        yield return await ReadOneAsync(requests, cancellationToken);
    }

    /// <summary>Reserves the size of a large request, and only then lets gRPC read the rest of it.</summary>
    private static async ValueTask<IMessage> ReadWithinAsync(RequestBudget budget, IAsyncStreamReader<IMessage> requests, HttpContext http)
    {
        var body = http.Request.BodyReader;
        var received = (await body.ReadAtLeastAsync(RequestBudget.LargeBytes)).Buffer;
        uint? largeSize = received.Length < RequestBudget.LargeBytes ? null : LengthOfMessage(received);

        // Consume nothing, but keep as examined what the read above may have examined. Kestrel has told the client that it may replace
        // those bytes. If they counted again, Kestrel would close the connection with FLOW_CONTROL_ERROR.
        var examined = received.GetPosition(Math.Min(received.Length, RequestBudget.LargeBytes - 1));
        body.AdvanceTo(received.Start, examined);
        if (largeSize is not null)
        {
            budget.Reserve(http, largeSize);
        }

        return await ReadOneAsync(requests);
    }

    /// <summary>A gRPC message begins with one byte of flags and its length.</summary>
    private static uint LengthOfMessage(ReadOnlySequence<byte> message) =>
        BinaryPrimitives.ReadUInt32BigEndian(message.Slice(start: 1, sizeof(uint)).ToArray());

    private static async ValueTask<IMessage> ReadOneAsync(IAsyncStreamReader<IMessage> requests, CancellationToken cancellation = default)
    {
        var request = await NextAsync(requests, cancellation);
        if (request is null || await NextAsync(requests, cancellation) is not null)
        {
            throw new RpcException(new(StatusCode.Internal, "grpc: exactly one request is expected"));
        }

        return request;
    }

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

    private static Send<IMessage> SenderOf(IServerStreamWriter<IMessage> responses) => (message, hasMore) =>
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
        var size = source.PayloadLength;
        var max = options.MaxMessageBytes;
        if (size > max)
        {
            throw new RpcException(new(StatusCode.ResourceExhausted, $"grpc: received message larger than max ({size} vs. {max})"));
        }

        try
        {
            return parser.ParseFrom(source.PayloadAsReadOnlySequence());
        }
        catch (InvalidProtocolBufferException failure)
        {
            throw new RpcException(new(StatusCode.Internal, $"grpc: error unmarshalling request: {failure.Message}"));
        }
    }
}
