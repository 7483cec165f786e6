using System.Net.Sockets;

namespace AkkaRaft.Node.Hosting;

internal static class Sockets
{
    public static SocketException? FailureIn(Exception failure) => failure switch
    {
        SocketException socket => socket,
        AggregateException aggregate => aggregate.InnerExceptions.Select(FailureIn).FirstOrDefault(socket => socket is not null),
        { InnerException: { } inner } => FailureIn(inner),
        _ => null,
    };
}
