using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Akka.Actor;
using AkkaRaft.Testing;
using AkkaRaft.Wire.AkkaProto;
using Google.Protobuf;
using Envelope = AkkaRaft.Wire.AkkaProto.Envelope;

namespace AkkaRaft.Tests.Transport;

/// <summary>A caller that writes Akka's frames itself, and so can say anything about itself.</summary>
internal sealed class RawCaller : IDisposable
{
    private readonly SslStream _stream;

    private RawCaller(SslStream stream) => _stream = stream;

    public static async Task<RawCaller> ConnectAsync(TestTls tls, string certificate, Address node)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, node.Port!.Value);
        var stream = new SslStream(new NetworkStream(socket, ownsSocket: true));
        await stream.AuthenticateAsClientAsync(new SslClientAuthenticationOptions
        {
            TargetHost = "127.0.0.1",
            ClientCertificates = [tls.Certificate(certificate)],
            RemoteCertificateValidationCallback = (_, _, _, _) => true,
        });
        return new RawCaller(stream);
    }

    /// <summary>Claims an address, and returns whether the node has confirmed the association.</summary>
    public async Task<bool> AssociateAsync(Address claimed, int uid = 1)
    {
        var origin = new Origin { Protocol = "ssl.tcp", System = claimed.System, Host = claimed.Host, Port = (uint)claimed.Port! };
        var greeting = new Greeting { Origin = origin, Uid = (ulong)uid };
        await SendAsync(new Frame { Control = new Control { Kind = ControlKind.Associate, Greeting = greeting } });
        return (await ReadAsync())?.Control.Kind == ControlKind.Associate;
    }

    public Task SendAsync(string recipient, Serialized message, string? sender, ulong sequence = ulong.MaxValue)
    {
        var envelope = new Envelope { Recipient = new Reference { Path = recipient }, Message = message, Sequence = sequence };
        envelope.Sender = sender is null ? null : new Reference { Path = sender };
        return SendAsync(new Frame { Payload = new Container { Envelope = envelope }.ToByteString() });
    }

    public async Task SendAsync(Frame frame)
    {
        var length = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(length, frame.CalculateSize());
        await _stream.WriteAsync((byte[])[.. length, .. frame.ToByteArray()]);
    }

    /// <summary>Returns the next frame that is not a heartbeat, or null if the node has closed the connection.</summary>
    public async Task<Frame?> ReadAsync()
    {
        using var timeout = new CancellationTokenSource(Eventually.Timeout);
        try
        {
            while (true)
            {
                var length = new byte[sizeof(int)];
                await _stream.ReadExactlyAsync(length, timeout.Token);
                var bytes = new byte[BinaryPrimitives.ReadInt32LittleEndian(length)];
                await _stream.ReadExactlyAsync(bytes, timeout.Token);
                if (Frame.Parser.ParseFrom(bytes) is { Control: null or { Kind: not ControlKind.Heartbeat } } frame)
                {
                    return frame;
                }
            }
        }
        catch (IOException)
        {
            return null;
        }
    }

    public async Task<Container> ReadContainerAsync() => Container.Parser.ParseFrom((await ReadAsync())!.Payload);

    public void Dispose() => _stream.Dispose();
}
