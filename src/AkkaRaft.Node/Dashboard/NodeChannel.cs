using System.IO.Pipes;
using System.Text.Json;
using System.Threading.Channels;
using AkkaRaft.Settings;

namespace AkkaRaft.Node.Dashboard;

/// <summary>The dashboard's end of the pipe to a node. Only the current user can open it. A restarted node reconnects.</summary>
internal sealed class NodeChannel : IAsyncDisposable
{
    /// <summary>A paused node reads no orders. Each order carries the full desired state, so the oldest can be dropped.</summary>
    private const int MostOrders = 100;

    private readonly string _name;
    private readonly NamedPipeServerStream _pipe;
    private readonly Func<NodeOrder> _present;
    private readonly Action<NodeView> _received;
    private readonly Channel<NodeOrder> _orders = Channel.CreateBounded<NodeOrder>(
        new BoundedChannelOptions(MostOrders) { FullMode = BoundedChannelFullMode.DropOldest });

    private readonly CancellationTokenSource _stop = new();
    private readonly Task _running;

    public NodeChannel(Func<NodeOrder> present, Action<NodeView> received)
    {
        _name = $"akkaraft-{Guid.NewGuid():N}";
        _pipe = new NamedPipeServerStream(
            _name, PipeDirection.InOut, 1, PipeTransmissionMode.Byte, PipeOptions.Asynchronous | PipeOptions.CurrentUserOnly);
        _present = present;
        _received = received;
        _running = RunAsync();
    }

    public string Setting => $"{NodeObserver.PipeKey}={_name}";

    public void Send(NodeOrder order) => _orders.Writer.TryWrite(order);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        await _pipe.DisposeAsync();
        _stop.Dispose();
    }

    private async Task RunAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                await _pipe.WaitForConnectionAsync(_stop.Token);
                try
                {
                    await ServeAsync();
                }
                finally
                {
                    _pipe.Disconnect();
                }
            }
            catch (Exception end) when (end is OperationCanceledException or IOException or JsonException or UnauthorizedAccessException)
            {
                // The cluster is stopping, the node was killed (possibly mid-line), or another user's process was refused.
            }
        }
    }

    private async Task ServeAsync()
    {
        while (_orders.Reader.TryRead(out _))
        {
            // Discard orders meant for the previous process.
        }

        using var over = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        _orders.Writer.TryWrite(_present());
        var sending = SendAsync(over.Token);
        using var reader = new StreamReader(_pipe, leaveOpen: true);
        try
        {
            while (await reader.ReadLineAsync(_stop.Token) is { } line)
            {
                _received(JsonSerializer.Deserialize<NodeView>(line, JsonSerializerOptions.Web)!);
            }
        }
        finally
        {
            await over.CancelAsync();
            await sending;
        }
    }

    private async Task SendAsync(CancellationToken over)
    {
        try
        {
            await foreach (var order in _orders.Reader.ReadAllAsync(over))
            {
                await JsonSerializer.SerializeAsync(_pipe, order, JsonSerializerOptions.Web, over);
                await _pipe.WriteAsync("\n"u8.ToArray(), over);
            }
        }
        catch (Exception end) when (end is OperationCanceledException or IOException)
        {
            // The reader also detects the closed pipe.
        }
    }
}
