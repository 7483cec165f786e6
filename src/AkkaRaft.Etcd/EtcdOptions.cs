using System.ComponentModel.DataAnnotations;
using AkkaRaft.KeyValue;
using AkkaRaft.KeyValue.Store;

namespace AkkaRaft.Etcd;

/// <summary>Settings of one member's etcd endpoint. Limits of the whole cluster are in <see cref="KeyValueLimits"/>.</summary>
public sealed record EtcdOptions : IRaftOptions
{
    /// <summary>The URL that the member list advertises to clients. If null, those of <c>ListenEtcd</c> are used.</summary>
    [Url]
    public string? AdvertiseUrl { get; init; }

    /// <summary>The maximum size of a write in bytes. It must also fit into <c>akka-raft.max-command-size</c>.</summary>
    [Range(1024, 64 << 20)]
    public int MaxRequestBytes { get; init; } = 1536 * 1024;

    /// <summary>The maximum length of each list in a transaction.</summary>
    [Range(1, Transaction.MaxOperations)]
    public int MaxTxnOperations { get; init; } = 128;

    /// <summary>
    /// The maximum number of open connections; further ones are closed. On Linux, the limit is at most half of the file descriptors that
    /// the process has free when it starts to listen.
    /// </summary>
    [Range(1, int.MaxValue)]
    public int MaxConnections { get; init; } = 10_000;

    /// <summary>
    /// Where callers need a certificate or a login: how many connections one IP address may have that have shown neither. Further ones are
    /// closed, and so is each of these after 15 seconds.
    /// </summary>
    [Range(1, int.MaxValue)]
    public int MaxPendingConnections { get; init; } = 64;

    /// <summary>
    /// Whether callers on other machines are served without a client certificate while authentication is off. They can then read and change
    /// all keys, so the status reports <see cref="ProblemKind.Exposed"/>.
    /// </summary>
    public bool AllowUnauthenticated { get; init; }

    /// <summary>
    /// Whether the member list and the status need no token while authentication is on, as before etcd 3.5.28. Patroni 3.0 needs that.
    /// </summary>
    public bool AllowAnonymousStatus { get; init; }

    /// <summary>The maximum number of concurrent calls on an HTTP/2 connection. Clients queue further calls.</summary>
    [Range(1, int.MaxValue)]
    public int MaxStreamsPerConnection { get; init; } = 10_000;

    /// <summary>The maximum number of watches on a connection.</summary>
    [Range(1, int.MaxValue)]
    public int MaxWatchesPerConnection { get; init; } = 100_000;

    /// <summary>How often an idle watch with <c>progress_notify</c> receives the current revision.</summary>
    [Range(typeof(TimeSpan), "00:00:00.001", "1.00:00:00")]
    public TimeSpan ProgressInterval { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>The size of the largest gRPC message. Like etcd, it allows 512 KiB for the overhead of gRPC.</summary>
    internal int MaxMessageBytes => MaxRequestBytes + (512 * 1024);
}
