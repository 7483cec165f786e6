using System.Buffers.Binary;
using System.Net.Sockets;
using Akka.Actor;
using AkkaRaft.Settings;
using AkkaRaft.Wire.AkkaProto;
using Google.Protobuf;

namespace AkkaRaft.Node.Connection;

/// <summary>
/// Asks a node which address it advertises. Akka.Remote drops each message for another address, such as one that came through a forwarded
/// port, and does not tell the sender. The node names its address in the handshake, but Akka has no API that shows it.
/// </summary>
internal static class AdvertisedAddress
{
    // An address and a uid take far less. A larger length means that something else listens on the port.
    private const int MaxGreetingBytes = 1024;

    /// <summary>Explains that the contact leads to a node that advertises another host or port. Returns null in any other case.</summary>
    public static async Task<string?> WhyUnreachableAsync(Address contact, TimeSpan patience)
    {
        if (await AskAsync(contact, patience) is not { } own)
        {
            return null;
        }

        // The client has sent its messages to the usual spelling, such as 127.0.0.1 for localhost.
        var used = Address.Parse(NodeAddress.Normal($"{contact}"));
        if (own.Port == used.Port && own.Host == used.Host)
        {
            return null;
        }

        var option = own.System == ContactPoint.SystemName ? $"{own.Host}:{own.Port}" : $"{own.System}@{own.Host}:{own.Port}";
        return $"{contact.Host}:{contact.Port} leads to a node that advertises {own.Host}:{own.Port}, and Akka.Remote drops messages for"
            + $" any other address. Use --contact {option}, from a machine where that address leads to the node.";
    }

    /// <summary>Reads a node's address from its handshake. Returns null if no actor system answers there without TLS.</summary>
    private static async Task<Address?> AskAsync(Address contact, TimeSpan patience)
    {
        using var deadline = new CancellationTokenSource(patience);
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(contact.Host.Trim('[', ']'), contact.Port!.Value, deadline.Token);
            await client.GetStream().WriteAsync(Request(), deadline.Token);
            return await ReadOriginAsync(client.GetStream(), deadline.Token) is { Host.Length: > 0 } origin
                ? new Address(origin.Protocol, origin.System, origin.Host, (int)origin.Port)
                : null;
        }
        catch (Exception failure) when (failure is SocketException or IOException or OperationCanceledException)
        {
            // The caller already reports that the node is silent. This only leaves it without a better reason.
            return null;
        }
    }

    private static byte[] Request()
    {
        // A node would take this connection for that of another system with the same address, so the name is unique.
        var uid = (uint)Random.Shared.Next(1, int.MaxValue);
        var origin = new Origin { Protocol = "akka.tcp", System = $"{ContactPoint.SystemName}-probe-{uid}", Host = "127.0.0.1", Port = 1 };
        var greeting = new Greeting { Origin = origin, Uid = uid };
        var frame = new Frame { Control = new Control { Kind = ControlKind.Associate, Greeting = greeting } };
        var length = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(length, frame.CalculateSize());
        return [.. length, .. frame.ToByteArray()];
    }

    private static async Task<Origin?> ReadOriginAsync(Stream stream, CancellationToken cancellation)
    {
        var header = new byte[sizeof(int)];
        await stream.ReadExactlyAsync(header, cancellation);
        var length = BinaryPrimitives.ReadInt32LittleEndian(header);
        if (length is < 0 or > MaxGreetingBytes)
        {
            return null;
        }

        var frame = new byte[length];
        await stream.ReadExactlyAsync(frame, cancellation);
        return Frame.Parser.ParseFrom(frame).Control?.Greeting?.Origin;
    }
}
