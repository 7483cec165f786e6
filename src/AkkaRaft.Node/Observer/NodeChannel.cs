using System.IO.Pipes;
using System.Text.Json;
using System.Threading.Channels;

namespace AkkaRaft.Node.Observer;

/// <summary>The dashboard's end of the pipe to a node. Only the current user can open it. A restarted node reconnects.</summary>
internal sealed class NodeChannel : IAsyncDisposable
{
    /// <summary>Limits the queue for a paused node. A full queue loses no state: each order gets the latest as it leaves.</summary>
    private const int MaxOrders = 200;

    private readonly string _name = $"akkaraft-{Guid.NewGuid():N}";
    private readonly NamedPipeServerStream _pipe;
    private readonly Channel<NodeOrder> _orders = Channel.CreateBounded<NodeOrder>(MaxOrders);
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _running;

    public NodeChannel(Action<ObservedNode> received)
    {
        _pipe = new NamedPipeServerStream(
            _name, PipeDirection.InOut, 1, PipeTransmissionMode.Byte, PipeOptions.Asynchronous | PipeOptions.CurrentUserOnly);
        _running = RunAsync(received);
    }

    public string Setting => $"{NodeObserver.PipeKey}={_name}";

    /// <summary>The desired state, which is sent to the node whenever it connects.</summary>
    public NodeOrder State { get; set; } = NodeOrder.Normal;

    /// <summary>Sends the state, with a step or a proposal. Returns false if the node has too many orders to read.</summary>
    public bool TrySend(bool steps = false, ProposedValue? propose = null) =>
        _orders.Writer.TryWrite(State with { Steps = steps, Propose = propose });

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        await _pipe.DisposeAsync();
        _stop.Dispose();
    }

    /// <summary>Receives and sends lines of JSON until the pipe closes. Both ends use it.</summary>
    public static async Task ExchangeAsync<TIn, TOut>(
        Stream pipe, Action<TIn> received, Func<CancellationToken, ValueTask<TOut>> next, CancellationToken stop)
    {
        using var closed = CancellationTokenSource.CreateLinkedTokenSource(stop);
        using var reader = new StreamReader(pipe, leaveOpen: true);
        await Task.WhenAll(RepeatAsync(ReceiveAsync), RepeatAsync(SendAsync));

        async Task ReceiveAsync()
        {
            var line = await reader.ReadLineAsync(closed.Token) ?? throw new EndOfStreamException();
            received(JsonSerializer.Deserialize<TIn>(line, JsonSerializerOptions.Web)!);
        }

        async Task SendAsync()
        {
            await JsonSerializer.SerializeAsync(pipe, await next(closed.Token), JsonSerializerOptions.Web, closed.Token);
            await pipe.WriteAsync("\n"u8.ToArray(), closed.Token);
        }

        async Task RepeatAsync(Func<Task> action)
        {
            try
            {
                while (true)
                {
                    await action();
                }
            }
            catch (Exception end) when (end is OperationCanceledException or IOException or JsonException)
            {
                // This process is stopping, or the process at the other end was killed (possibly mid-line).
                await closed.CancelAsync();
            }
        }
    }

    private async ValueTask<NodeOrder> NextOrderAsync(CancellationToken cancellation)
    {
        var order = await _orders.Reader.ReadAsync(cancellation);
        var state = State;

        // A step would stop a clock that has been started again meanwhile.
        return state with { Steps = order.Steps && state.Speed == 0, Propose = order.Propose };
    }

    private async Task RunAsync(Action<ObservedNode> received)
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                await _pipe.WaitForConnectionAsync(_stop.Token);
                while (_orders.Reader.TryRead(out _))
                {
                    // Discard orders meant for the previous process.
                }

                TrySend();
                await ExchangeAsync<ObservedNode, NodeOrder>(_pipe, received, NextOrderAsync, _stop.Token);
                _pipe.Disconnect();
            }
            catch (Exception end) when (end is OperationCanceledException or IOException or UnauthorizedAccessException)
            {
                // The cluster is stopping, or another user's process was refused.
            }
        }
    }
}
