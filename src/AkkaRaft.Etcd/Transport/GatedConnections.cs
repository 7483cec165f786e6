using System.Net;
using AkkaRaft.Transport;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace AkkaRaft.Etcd.Transport;

/// <summary>Puts a <see cref="ConnectionGate"/> in front of one listener. Kestrel's own limit would apply to all of a host's.</summary>
internal static class GatedConnections
{
    /// <summary>
    /// When an idle client is asked to leave, before its connection is closed. It then connects again without losing a request, and causes
    /// no warning.
    /// </summary>
    private static readonly TimeSpan AskToLeaveAfter = ConnectionGate.PendingTimeout - TimeSpan.FromSeconds(5);

    /// <summary>A connection middleware. Kestrel closes the connection when it returns.</summary>
    public static async Task ServeAsync(
        ConnectionGate gate, ConnectionContext connection, Func<IPAddress, ConnectionGate.Ticket, Task> serve)
    {
        var remote = ((IPEndPoint)connection.RemoteEndPoint!).Address;
        var address = remote.IsIPv4MappedToIPv6 ? remote.MapToIPv4() : remote;
        using var ticket = gate.TryEnter($"{address}", connection.Abort);
        if (ticket is null)
        {
            return;
        }

        var lifetime = connection.Features.Get<IConnectionLifetimeNotificationFeature>();
        await using var timer = new Timer(_ => AskToLeave(), state: null, AskToLeaveAfter, Timeout.InfiniteTimeSpan);
        await serve(address, ticket);

        void AskToLeave()
        {
            if (ticket.IsPending)
            {
                lifetime?.RequestClose();
            }
        }
    }
}
