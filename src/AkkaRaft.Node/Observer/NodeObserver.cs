using System.Collections.Immutable;
using System.IO.Pipes;
using Akka.Actor;
using Akka.Configuration;
using AkkaRaft.KeyValue.Client;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Errors;
using AkkaRaft.Server;
using Google.Protobuf;

namespace AkkaRaft.Node.Observer;

/// <summary>
/// The node's end of the dashboard pipe. It reports the server's state and applies the dashboard's orders. When the pipe closes, it
/// restores all cut links and normal speed.
/// </summary>
internal sealed class NodeObserver(ActorSystem system, RaftSettings settings) : IAsyncDisposable
{
    public const string PipeKey = $"akkaraft.{NodeSettings.DashboardKey}.pipe";

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(10);

    private readonly LocalStore _store = LocalStore.Of(system);
    private readonly SlowNetwork _network = new(system, settings.Protocol);
    private readonly ServerViewer _viewer = new(system, settings);
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SemaphoreSlim _wake = new(0);
    private readonly CancellationTokenSource _stop = new();
    private readonly ActorSelection _raft = system.ActorSelection("/user/raft");
    private ImmutableList<string> _outcomes = [];
    private NodeOrder? _reportedOrder;
    private IReadOnlyList<EntryView> _reportedLog = [];
    private AccessView? _reportedAccess;
    private Task _running = Task.CompletedTask;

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
        await Task.WhenAny(observer._wake.WaitAsync(), observer._running);
        return observer;
    }

    public ServerHooks Hooks => new() { Interceptor = _network };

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
    }

    private void Obey(NodeOrder order)
    {
        _network.Obey(order);
        if (order.Propose is { } proposed)
        {
            _ = ProposeAsync(proposed);
        }

        _wake.Release();
    }

    /// <summary>Proposes a write and reports the outcome. No timeout is needed, because the server always replies.</summary>
    private async Task ProposeAsync(ProposedValue proposed)
    {
        await Task.WhenAll(_started.Task, _store.WhenAttached);
        var put = new PutRequest { Key = ByteString.CopyFromUtf8(proposed.Key), Value = ByteString.CopyFromUtf8(proposed.Value) };
        var reply = await _raft.Ask<Raft.Reply>(new Raft.Propose(new StoreRequest(put)), Timeout.InfiniteTimeSpan);
        var outcome = reply switch
        {
            Raft.Committed { Result: StoreResponse { Body: StoreError error } } => $"The store refused the write: {error.Text}.",
            Raft.Committed committed => $"{proposed.Key} = {proposed.Value} is committed at index {committed.Index}.",
            Raft.Rejected rejected => rejected.Message,
            Raft.Indeterminate doubt => doubt.Message,
            _ => $"{reply}",
        };
        ImmutableInterlocked.Update(ref _outcomes, outcomes => outcomes.Add(outcome));
        _wake.Release();
    }

    /// <summary>Returns null if nothing has changed since the last report, or if the node has no state yet.</summary>
    private AccessView? ChangedAccess(bool hasCaughtUp)
    {
        var auth = _store.ReadAuthStatus();
        var access = new AccessView(auth.History, auth.Revision, hasCaughtUp, auth.IsEnabled);
        return auth.History == 0 || access == _reportedAccess ? null : access;
    }

    private async ValueTask<ObservedNode> NextViewAsync(Task caughtUp, CancellationToken cancellation)
    {
        await Task.WhenAll(_started.Task, _store.WhenAttached).WaitAsync(cancellation);
        while (true)
        {
            await _wake.WaitAsync(Interval, cancellation);
            var view = _network.Order.Watched ? await ViewAsync(cancellation) : null;

            // Read the authentication state after the log, so that outdated permissions never expose new entries.
            var access = ChangedAccess(caughtUp.IsCompletedSuccessfully);
            _reportedAccess = access ?? _reportedAccess;
            if (view is not null || access is not null)
            {
                return (view ?? new ObservedNode(null, null, [], [])) with { Access = access };
            }
        }
    }

    private async Task<ObservedNode> ViewAsync(CancellationToken cancellation)
    {
        var order = _network.Order;
        var (server, log) = await _viewer.ViewAsync(_network, cancellation);

        // After a new order, the log is sent again: a page may have just connected.
        var isReported = ReferenceEquals(order, _reportedOrder) && log.SequenceEqual(_reportedLog);
        var sendsLog = server is not null && !isReported;
        _reportedOrder = order;
        _reportedLog = log;
        var outcomes = Interlocked.Exchange(ref _outcomes, []);
        return new ObservedNode(server, sendsLog ? log : null, _network.DrainSent(), outcomes);
    }
}

/// <summary>A report to the dashboard. <c>Server</c> is null if the server did not respond; <c>Log</c> is null if unchanged.</summary>
internal sealed record ObservedNode(
    ServerView? Server, IReadOnlyList<EntryView>? Log, IReadOnlyCollection<SentView> Sent, IReadOnlyList<string> Outcomes,
    AccessView? Access = null);
