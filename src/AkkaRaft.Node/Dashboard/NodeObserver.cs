using System.IO.Pipes;
using System.Text.Json;
using Akka.Actor;
using Akka.Configuration;
using AkkaRaft.KeyValue;
using AkkaRaft.Wire;

namespace AkkaRaft.Node.Dashboard;

/// <summary>The node's end of the dashboard pipe: reports state and applies orders. Undoes all faults when the pipe closes.</summary>
internal sealed class NodeObserver : IAsyncDisposable
{
    public const string Key = "dashboard";
    public const string PipeKey = "akkaraft.dashboard.pipe";

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan ConnectPatience = TimeSpan.FromSeconds(10);

    private readonly NamedPipeClientStream _pipe;
    private readonly StreamReader _orders;
    private readonly ActorSelection _raft;
    private readonly SlowScheduler _scheduler;
    private readonly ServerControl _control;
    private readonly ServerViewer _viewer;
    private readonly SemaphoreSlim _wake = new(0);
    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;

    private NodeObserver(NamedPipeClientStream pipe, ActorSystem system, RaftSettings settings)
    {
        _pipe = pipe;
        _orders = new StreamReader(pipe, leaveOpen: true);
        _raft = system.ActorSelection("/user/raft");
        _scheduler = new SlowScheduler(system);
        _control = new ServerControl(_scheduler, ServerViewer.TransitOf(settings.Protocol));
        _viewer = new ServerViewer(
            system.ActorSelection("/user/raft/server"),
            _control,
            new EntryText(new PayloadCodec(system, settings.AllowJsonPayloads)),
            settings.Protocol);
    }

    public static async Task<NamedPipeClientStream?> ConnectAsync(Config config)
    {
        if (config.GetString(PipeKey) is not { Length: > 0 } name)
        {
            return null;
        }

        var pipe = new NamedPipeClientStream(".", name, PipeDirection.InOut, PipeOptions.Asynchronous | PipeOptions.CurrentUserOnly);
        try
        {
            await pipe.ConnectAsync(ConnectPatience, CancellationToken.None);
            return pipe;
        }
        catch (Exception failure) when (failure is TimeoutException or IOException or UnauthorizedAccessException)
        {
            await pipe.DisposeAsync();
            throw new NodeException(
                $"No dashboard answers at the pipe '{name}'. Do not set {PipeKey}: akkaraft cluster sets it for its own nodes.",
                ExitCodes.Failure,
                failure);
        }
    }

    /// <summary>Applies the first order before the server starts.</summary>
    public static async Task<NodeObserver> StartAsync(NamedPipeClientStream pipe, ActorSystem system, RaftSettings settings)
    {
        var observer = new NodeObserver(pipe, system, settings);
        await observer.ObeyNextAsync();
        return observer;
    }

    public RaftSettings Observe(RaftSettings settings) => settings with { Control = _control };

    public void Watch() => _running = Task.WhenAll(ObeyAsync(), ReportAsync());

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        _scheduler.Dispose();
    }

    private async Task ObeyAsync()
    {
        while (await ObeyNextAsync())
        {
        }

        _control.Obey(new NodeOrder());
        await _stop.CancelAsync();
    }

    private async Task<bool> ObeyNextAsync()
    {
        try
        {
            if (await _orders.ReadLineAsync(_stop.Token) is not { } line)
            {
                return false;
            }

            var order = JsonSerializer.Deserialize<NodeOrder>(line, JsonSerializerOptions.Web)!;
            _control.Obey(order);
            _viewer.TellLog();
            if (order.Propose is { } proposed)
            {
                _ = ProposeAsync(proposed);
            }

            _wake.Release();
            return true;
        }
        catch (Exception end) when (end is OperationCanceledException or IOException or JsonException)
        {
            // The node is stopping, or the dashboard was killed (possibly mid-line).
            return false;
        }
    }

    /// <summary>Needs no timeout, because the server always replies in bounded time.</summary>
    private async Task ProposeAsync(ProposedValue proposed)
    {
        var command = new SetKey(proposed.Key, new ValueBytes(proposed.Value));
        var reply = await _raft.Ask<Raft.Reply>(new Raft.Propose(command), Timeout.InfiniteTimeSpan);
        _viewer.Tell(reply switch
        {
            Raft.Committed committed => $"{proposed.Key} = {proposed.Value} is committed at index {committed.Index}.",
            Raft.Rejected rejected => rejected.Message,
            Raft.Indeterminate doubt => doubt.Message,
            _ => $"{reply}",
        });
        _wake.Release();
    }

    private async Task ReportAsync()
    {
        try
        {
            while (true)
            {
                await _wake.WaitAsync(_control.IsWatched ? Interval : Timeout.InfiniteTimeSpan, _stop.Token);
                if (_control.IsWatched)
                {
                    var view = await _viewer.PollAsync(_stop.Token);
                    await JsonSerializer.SerializeAsync(_pipe, view, JsonSerializerOptions.Web, _stop.Token);
                    await _pipe.WriteAsync("\n"u8.ToArray(), _stop.Token);
                }
            }
        }
        catch (Exception end) when (end is OperationCanceledException or IOException)
        {
            // The dashboard is gone or the node is stopping. ObeyAsync also detects this.
        }
    }
}
