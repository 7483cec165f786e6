using System.Buffers;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;

namespace AkkaRaft.Etcd.Transport;

/// <summary>Reads the messages of a gRPC call. It checks the size of each before gRPC buffers it.</summary>
internal sealed class GrpcRequests(EtcdServer server, IAsyncStreamReader<IMessage> requests, ServerCallContext call)
{
    /// <summary>A message begins with one byte of flags and its length.</summary>
    public const int HeaderBytes = sizeof(byte) + sizeof(uint);

    private const byte CompressedFlag = 1;

    private readonly HttpContext _http = call.GetHttpContext();
    private readonly Reservation _reservation = server.ReservationFor(call.GetHttpContext());

    public async IAsyncEnumerable<IMessage> ReadAllAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        while (await NextAsync(cancellationToken) is { } request)
        {
            _reservation.OnUploaded();
            yield return request;
        }
    }

    /// <summary>Wraps a single request in a stream, so that nothing is read until the call has been admitted.</summary>
    public async IAsyncEnumerable<IMessage> ReadOneLaterAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        yield return await ReadOneAsync(cancellationToken);
    }

    public async ValueTask<IMessage> ReadOneAsync(CancellationToken cancellation = default)
    {
        var request = await NextAsync(cancellation);
        if (request is null || await NextAsync(cancellation) is not null)
        {
            throw new RpcException(new(StatusCode.Internal, "grpc: exactly one request is expected"));
        }

        _reservation.OnUploaded();
        return request;
    }

    /// <summary>The length in a message's header, or 0 if the body has ended before that.</summary>
    private static uint LengthOf(ReadOnlySequence<byte> received)
    {
        var header = new SequenceReader<byte>(received);
        return header.TryRead(out _) && header.TryReadBigEndian(out int length) ? (uint)length : 0;
    }

    private async ValueTask<IMessage?> NextAsync(CancellationToken cancellation)
    {
        try
        {
            var body = _http.Request.BodyReader;
            var received = (await body.ReadAtLeastAsync(HeaderBytes, cancellation)).Buffer;
            var size = LengthOf(received);
            var isCompressed = received.FirstSpan is [CompressedFlag, ..];

            // Consume nothing, but leave examined what that read may have examined. Kestrel has told the client that it may replace
            // those bytes. If they counted again, Kestrel could close the connection with FLOW_CONTROL_ERROR.
            // See tests/Upstream/kestrel-peeking-at-an-http2-body-closes-the-connection.sh.
            body.AdvanceTo(received.Start, examined: received.GetPosition(Math.Min(received.Length, HeaderBytes - 1)));

            if (isCompressed)
            {
                // gRPC would inflate it before any limit of ours applies. A few kilobytes could then take megabytes, even without a login.
                throw new RpcException(
                    new(StatusCode.Unimplemented, "grpc: compressed requests are not supported. Turn compression off"),
                    new Metadata { { "grpc-accept-encoding", "identity" } });
            }

            var max = server.Options.MaxMessageBytes;
            if (size > max)
            {
                throw new RpcException(new(StatusCode.ResourceExhausted, $"grpc: received message larger than max ({size} vs. {max})"));
            }

            _reservation.OnReading(size);
            if (!await requests.MoveNext(cancellation))
            {
                return null;
            }

            _reservation.OnRead(Reservation.SizeOf(requests.Current));
            return requests.Current;
        }
        catch (Exception failure) when (failure is InvalidDataException or IOException)
        {
            throw new RpcException(new(StatusCode.Internal, $"grpc: cannot read the request: {failure.Message}"));
        }
    }
}
