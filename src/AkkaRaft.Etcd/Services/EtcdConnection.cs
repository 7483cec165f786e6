using System.Net;
using AkkaRaft.Transport;
using Microsoft.AspNetCore.Http;

namespace AkkaRaft.Etcd.Services;

/// <summary>
/// Marks a connection of <see cref="EtcdExtensions.ListenEtcd"/>. The address and the certificate come from the connection,
/// because middleware can rewrite those of a request.
/// </summary>
internal sealed class EtcdConnection(IPAddress address, ConnectionGate.Ticket ticket)
{
    public IPAddress Address => address;

    public ConnectionGate.Ticket Ticket => ticket;

    /// <summary>Holds the connection's share of the budget of answers.</summary>
    public AnswerReader Reader { get; } = new();

    /// <summary>The subject of the client's certificate, or null.</summary>
    public string? Certificate { get; set; }

    /// <summary>That certificate in DER, and then any intermediate ones that are known. Empty without a certificate.</summary>
    public IReadOnlyList<byte[]> Chain { get; set; } = [];

    /// <summary>
    /// Limits the connection's concurrent logins. etcd's Go client logs in for each stream, so a burst of streams would otherwise delay the
    /// other clients at its address, even while they reconnect to renew their leases.
    /// </summary>
    public SemaphoreSlim LoginLane { get; } = new(2);

    public RenewalFlow Renewals { get; } = new();

    /// <summary>Returns a request's connection, or null for a request on one of the host's own ports.</summary>
    public static EtcdConnection? Of(HttpContext http) => http.Features.Get<EtcdConnection>();

    public string CallerOf(string? user) =>
        AccessLog.CallerOf(Certificate is null ? $"{address}" : $"{address} with the certificate {Certificate}", user);
}
