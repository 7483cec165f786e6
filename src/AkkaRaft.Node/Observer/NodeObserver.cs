using System.IO.Pipes;
using System.Threading.Channels;
using Akka.Actor;
using Akka.Configuration;
using AkkaRaft.Core.Engine;
using AkkaRaft.KeyValue.Client;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Errors;
using AkkaRaft.Server;

namespace AkkaRaft.Node.Observer;

/// <summary>
/// The node's end of the dashboard pipe. It reports the server's state and applies the dashboard's orders. When the pipe closes, it
/// restores all cut links and normal speed.
/// </summary>
internal sealed class NodeObserver : IAsyncDisposable
{
    public const string PipeKey = $"akkaraft.{NodeSettings.DashboardKey}.pipe";

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    /// <summary>Without an open page, the dashboard only keeps its history. News for that is reported at once.</summary>
    private static readonly TimeSpan UnwatchedInterval = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(10);

    private readonly LocalStore _store;
    private readonly SlowNetwork _network;
    private readonly ServerViewer _viewer;
    private readonly ProposalRelay _proposals;
    private readonly ActorSelection _raft;
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _hasOrder = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Channel<bool> _news = Channel.CreateBounded<bool>(1);
    private readonly CancellationTokenSource _stop = new();
    private NodeOrder? _reportedOrder;
    private LogView? _reportedLog;
    private AccessView? _reportedAccess;
    private Task _running = Task.CompletedTask;

    private NodeObserver(ActorSystem system, RaftSettings settings)
    {
        _store = LocalStore.Of(system);
        _network = new SlowNetwork(system, settings.Protocol);
        _viewer = new ServerViewer(system, settings, _network);
        _proposals = new ProposalRelay(system, settings, Wake);
        _raft = system.ActorSelection("/user/raft");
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
            await pipe.ConnectAsync(ConnectTimeout, CancellationToken.None);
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

    /// <summary>Waits for the dashboard's first order, so that cut links and the speed apply before the server starts.</summary>
    public static async Task<NodeObserver> StartAsync(NamedPipeClientStream pipe, ActorSystem system, RaftSettings settings)
    {
        var observer = new NodeObserver(system, settings);
        observer._running = observer.RunAsync(pipe);
        await Task.WhenAny(observer._hasOrder.Task, observer._running);
        return observer;
    }

    public ServerHooks Hooks => new() { Interceptor = _network, OnStep = OnStep };

    public void Watch() => _started.SetResult();

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        _network.Dispose();
    }

    private async Task RunAsync(Stream pipe)
    {
        var caughtUp = CatchUpAsync();
        await NodeChannel.ExchangeAsync<NodeOrder, ObservedNode>(pipe, Obey, closed => NextViewAsync(caughtUp, closed), _stop.Token);
        _network.Obey(NodeOrder.Normal);
    }

    /// <summary>Completes after the first linearizable read. From then on, this node knows whether authentication is on.</summary>
    private async Task CatchUpAsync()
    {
        await _started.Task;
        var query = new Raft.Query(new StoreRequest(new CheckToken())) { Consistency = Consistency.LinearizableLocal };
        while (await _raft.Ask<Raft.Reply>(query, Timeout.InfiniteTimeSpan, _stop.Token) is not Raft.Answered)
        {
            await Task.Delay(Interval, _stop.Token);
        }

        Wake();
    }

    private void Wake() => _news.Writer.TryWrite(true);

    private void Obey(NodeOrder order)
    {
        _network.Obey(order);
        if (order.Propose is { } proposed)
        {
            _ = _proposals.ProposeAsync(proposed);
        }

        _hasOrder.TrySetResult();
        Wake();
    }

    private void OnStep(RaftInput input, IReadOnlyList<RaftEffect> effects)
    {
        _proposals.OnStep(input, effects);
        for (var i = 0; i < effects.Count; i++)
        {
            if (effects[i] is RoleChanged)
            {
                Wake();
            }
        }
    }

    /// <summary>Returns null if nothing has changed since the last report, or if the node has no state yet.</summary>
    private AccessView? ChangedAccess(bool hasCaughtUp)
    {
        if (!_store.WhenAttached.IsCompleted)
        {
            return null;
        }

        var auth = _store.ReadAuthStatus();
        var access = new AccessView(auth.History, auth.Revision, hasCaughtUp, auth.IsEnabled);
        return auth.History == 0 || access == _reportedAccess ? null : access;
    }

    private async ValueTask<ObservedNode> NextViewAsync(Task caughtUp, CancellationToken cancellation)
    {
        await _started.Task.WaitAsync(cancellation);
        await WaitForNewsAsync(cancellation);
        var order = _network.Order;
        var view = await _viewer.ViewAsync(order, cancellation);

        // Read the authentication state after the log, so that outdated permissions never expose new entries.
        var access = ChangedAccess(caughtUp.IsCompletedSuccessfully);
        _reportedAccess = access ?? _reportedAccess;

        // After a new order, the log is sent again: a page may have just connected.
        var isReported = ReferenceEquals(order, _reportedOrder) && view.Log?.IsSameAs(_reportedLog) == true;
        _reportedOrder = order;
        _reportedLog = view.Log;
        return view with
        {
            Log = isReported ? null : view.Log,
            Sent = _network.DrainSent(),
            Proposals = [.. _proposals.DrainReports(), .. view.Proposals],
            Access = access,
        };
    }

    private async Task WaitForNewsAsync(CancellationToken cancellation)
    {
        using var due = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        due.CancelAfter(_network.Order.Watched ? Interval : UnwatchedInterval);
        Task news = _news.Reader.ReadAsync(due.Token).AsTask();
        await news.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellation.ThrowIfCancellationRequested();
    }
}
