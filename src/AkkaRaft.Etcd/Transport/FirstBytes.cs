using System.Buffers;
using Microsoft.AspNetCore.Connections;

namespace AkkaRaft.Etcd.Transport;

/// <summary>Waits for the first bytes of a connection, without consuming them.</summary>
internal static class FirstBytes
{
    /// <summary>How long a new connection may stay silent. Kestrel's own timeouts start only afterwards.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>Returns null if the client has left or stays silent, so that there is nothing to answer.</summary>
    public static async Task<byte[]?> PeekAsync(ConnectionContext connection, int count)
    {
        try
        {
            using var timeout = new CancellationTokenSource(Timeout);
            var received = (await connection.Transport.Input.ReadAtLeastAsync(count, timeout.Token)).Buffer;
            var first = received.Length < count ? null : received.Slice(0, count).ToArray();
            connection.Transport.Input.AdvanceTo(received.Start);
            return first;
        }
        catch (Exception failure) when (failure is OperationCanceledException or IOException)
        {
            return null;
        }
    }
}
