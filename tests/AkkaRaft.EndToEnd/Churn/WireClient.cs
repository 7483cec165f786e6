using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Serialization;
using AkkaRaft.Testing;
using AkkaRaft.Transport;
using AkkaRaft.Wire.AkkaProto;
using Google.Protobuf;
using Envelope = AkkaRaft.Wire.AkkaProto.Envelope;

namespace AkkaRaft.EndToEnd.Churn;

/// <summary>Does on the wire what a plain Akka client does for an <c>Ask</c>. An actor system would cost far more.</summary>
internal static class WireClient
{
    private static int _lastClient;

    public static Serialized Serialize(ActorSystem system, object request)
    {
        var serializer = system.Serialization.FindSerializerFor(request);
        return new Serialized
        {
            Data = ByteString.CopyFrom(system.Serialization.Serialize(request)),
            SerializerId = serializer.Identifier,
            Manifest = Serialization.ManifestFor(serializer, request),
        };
    }

    /// <summary>Connects under a new address, waits for each reply, and closes the connection like a killed process.</summary>
    public static async Task PassAsync(ActorPath server, Serialized request, SslClientAuthenticationOptions? tls, int asks)
    {
        using var deadline = new CancellationTokenSource(Eventually.Timeout);
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(IPAddress.Loopback, server.Address.Port!.Value, deadline.Token);
        await using Stream stream = tls is null ? new NetworkStream(socket) : new SslStream(new NetworkStream(socket));
        if (stream is SslStream secured)
        {
            await secured.AuthenticateAsClientAsync(tls!, deadline.Token);
        }

        var port = ((IPEndPoint)socket.LocalEndPoint!).Port;
        var own = new Address(server.Address.Protocol, $"client{Interlocked.Increment(ref _lastClient)}", "127.0.0.1", port);
        await WriteAsync(stream, Frames.Greeting(own.WithProtocol(own.Protocol["akka.".Length..]), uid: 1), deadline.Token);
        Assert.Equal(ControlKind.Associate, (await ReadAsync(stream, deadline.Token)).Control.Kind);

        for (var ask = 0; ask < asks; ask++)
        {
            var envelope = new Envelope
            {
                Recipient = new Reference { Path = $"{server}" },
                Sender = new Reference { Path = $"{own}/temp/{ask}" },
                Message = request,
                Sequence = ulong.MaxValue,
            };
            await WriteAsync(stream, new Frame { Payload = new Container { Envelope = envelope }.ToByteString() }, deadline.Token);
            Assert.NotEmpty((await ReadAsync(stream, deadline.Token)).Payload);
        }
    }

    private static async Task WriteAsync(Stream stream, Frame frame, CancellationToken deadline)
    {
        var length = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(length, frame.CalculateSize());
        await stream.WriteAsync((byte[])[.. length, .. frame.ToByteArray()], deadline);
    }

    /// <summary>Returns the next frame that is not a heartbeat.</summary>
    private static async Task<Frame> ReadAsync(Stream stream, CancellationToken deadline)
    {
        while (true)
        {
            var length = new byte[sizeof(int)];
            await stream.ReadExactlyAsync(length, deadline);
            var bytes = new byte[BinaryPrimitives.ReadInt32LittleEndian(length)];
            await stream.ReadExactlyAsync(bytes, deadline);
            if (Frame.Parser.ParseFrom(bytes) is { Control: null or { Kind: not ControlKind.Heartbeat } } frame)
            {
                return frame;
            }
        }
    }
}
