using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace AkkaRaft.Testing;

/// <summary>Listens at a node's public port, and makes Akka.Remote's handshakes reach that node late, as on a busy machine.</summary>
public sealed class HandshakeProxy : IDisposable
{
    private const int TlsHeaderSize = 5;
    private const byte TlsApplicationData = 23;

    private readonly TcpListener _listener;
    private readonly int _nodePort;
    private readonly CancellationTokenSource _stopped = new();
    private readonly TaskCompletionSource _held = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _delivered = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public HandshakeProxy(int nodePort)
    {
        _nodePort = nodePort;
        _listener = new TcpListener(IPAddress.Loopback, Port);
        _listener.Start();
        _ = AcceptAsync();
    }

    public int Port { get; } = Ports.Free(1)[0];

    /// <summary>The setting that makes the node advertise this proxy.</summary>
    public string Hocon => $"akka.remote.dot-netty.tcp.public-port = {Port}";

    /// <summary>Whether the nodes use TLS. Its own handshake then passes, so that the caller gets to send Akka's.</summary>
    public bool UsesTls { get; init; }

    /// <summary>Whether the first connection waits for <see cref="Release"/>.</summary>
    public bool HoldsFirst { get; init; }

    /// <summary>How late every handshake is.</summary>
    public TimeSpan Latency { get; init; }

    /// <summary>Completes when the first connection is waiting.</summary>
    public Task Held => _held.Task.WaitAsync(Eventually.Timeout);

    /// <summary>Completes when the first connection has been released, and the node has closed it.</summary>
    public Task Delivered => _delivered.Task.WaitAsync(Eventually.Timeout);

    public void Release() => _released.SetResult();

    public void Dispose()
    {
        _stopped.Cancel();
        _listener.Dispose();
    }

    private async Task AcceptAsync()
    {
        for (var isFirst = true; !_stopped.IsCancellationRequested; isFirst = false)
        {
            var caller = await _listener.AcceptTcpClientAsync(_stopped.Token);
            _ = ServeAsync(caller, isHeld: isFirst && HoldsFirst);
        }
    }

    private async Task ServeAsync(TcpClient caller, bool isHeld)
    {
        using var near = caller;
        using var far = new TcpClient { NoDelay = true };
        near.NoDelay = true;
        await far.ConnectAsync(IPAddress.Loopback, _nodePort, _stopped.Token);
        var fromCaller = near.GetStream();
        var toNode = far.GetStream();
        var replies = CopyAsync(toNode, fromCaller);
        var withheld = UsesTls ? await PassTlsHandshakeAsync(fromCaller, toNode) : [];
        if (isHeld)
        {
            _held.SetResult();
            await _released.Task.WaitAsync(_stopped.Token);
        }

        await Task.Delay(Latency, _stopped.Token);
        await toNode.WriteAsync(withheld, _stopped.Token);
        await Task.WhenAll(CopyAsync(fromCaller, toNode), replies);
        if (isHeld)
        {
            _delivered.SetResult();
        }
    }

    /// <summary>Returns the header of the first record with application data, which it does not pass on.</summary>
    private async Task<byte[]> PassTlsHandshakeAsync(NetworkStream from, NetworkStream to)
    {
        var header = new byte[TlsHeaderSize];
        await from.ReadExactlyAsync(header, _stopped.Token);
        while (header[0] != TlsApplicationData)
        {
            var body = new byte[BinaryPrimitives.ReadUInt16BigEndian(header.AsSpan(3))];
            await from.ReadExactlyAsync(body, _stopped.Token);
            await to.WriteAsync(header, _stopped.Token);
            await to.WriteAsync(body, _stopped.Token);
            await from.ReadExactlyAsync(header, _stopped.Token);
        }

        return header;
    }

    private async Task CopyAsync(NetworkStream from, NetworkStream to)
    {
        try
        {
            await from.CopyToAsync(to, _stopped.Token);
            to.Socket.Shutdown(SocketShutdown.Send);
        }
        catch (Exception closed) when (closed is IOException or SocketException)
        {
            // One end has gone. The other direction may still have bytes to deliver.
        }
    }
}
