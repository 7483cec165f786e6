using Akka.Actor;
using AkkaRaft.Diagnostics;
using AkkaRaft.Wire.AkkaProto;
using Google.Protobuf;

namespace AkkaRaft.Transport;

/// <summary>Reads and writes the frames of Akka.Remote that AkkaRaft needs to know.</summary>
internal static class Frames
{
    private const byte PayloadTag = 0x0A;

    /// <summary>The field <c>sequence</c> of an ordinary message's envelope.</summary>
    private static ReadOnlySpan<byte> NotNumbered => [0x29, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF];

    public static Frame Greeting(Address origin, ulong uid)
    {
        var own = new Origin { Protocol = origin.Protocol, System = origin.System, Host = origin.Host, Port = (uint)origin.Port! };
        var greeting = new Greeting { Origin = own, Uid = uid, TakesAnyAddress = true };
        return new Frame { Control = new Control { Kind = ControlKind.Associate, Greeting = greeting } };
    }

    /// <summary>Returns the handshake in a frame, or null.</summary>
    public static Greeting? GreetingIn(ByteString frame) =>
        TryParse(Frame.Parser, frame)?.Control is { Kind: ControlKind.Associate, Greeting: { Origin: not null } found } ? found : null;

    /// <summary>A handshake names the transport's protocol. Akka puts "akka." before it in the paths of actors.</summary>
    public static Address AddressOf(Origin origin) =>
        new($"akka.{origin.Protocol}", PlainText.OfPeer(origin.System), PlainText.OfPeer(origin.Host), (int)origin.Port);

    /// <summary>Returns the address of the actor that a frame is for, or null if it has no message.</summary>
    public static Address? RecipientIn(ByteString frame)
    {
        var container = TryParse(Frame.Parser, frame) is { } parsed ? TryParse(Container.Parser, parsed.Payload) : null;
        return container?.Envelope?.Recipient is { } recipient && ActorPath.TryParse(recipient.Path, out var path) ? path.Address : null;
    }

    /// <summary>
    /// Whether a frame may have a system message, or only acknowledges some. This runs for each frame, so it does not parse: an ordinary
    /// message ends with its sequence number, which is the largest one.
    /// </summary>
    public static bool IsNumbered(ByteString frame) => frame.Span is [PayloadTag, ..] && !frame.Span.EndsWith(NotNumbered);

    private static T? TryParse<T>(MessageParser<T> parser, ByteString bytes)
        where T : class, IMessage<T>
    {
        try
        {
            return parser.ParseFrom(bytes);
        }
        catch (InvalidProtocolBufferException)
        {
            // The frame is passed on, and its next reader reports it.
            return null;
        }
    }
}
