using Akka.Actor;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Data;
using AkkaRaft.Diagnostics;
using AkkaRaft.Dispatch;
using AkkaRaft.Messages;
using AkkaRaft.StateMachines;
using AkkaRaft.Transport;

namespace AkkaRaft.Server;

/// <summary>
/// Gives the user's state machine its own mailbox, and passes each message to the part that handles entries, queries or snapshots. Those
/// reply to clients directly. The core's <see cref="Applier{TAnswer}"/> decides what runs when. A query is queued after the entries that
/// it must see.
/// </summary>
#pragma warning disable CA1001 // An actor disposes of its fields in PostStop.
internal sealed class StateMachineActor : ReceiveActor, IWithTimers, IWithUnboundedStash
#pragma warning restore CA1001
{
    private readonly UserStateMachine _user;
    private readonly EntryRunner _entries;
    private readonly QueryScheduler _queries;
    private readonly Receipts _receipts;
    private readonly SnapshotCapturer _capturer;
    private readonly SnapshotRestorer _restorer;

    public StateMachineActor(
        ServerSetup setup, StateMachineFactory stateMachines, ServerDiagnostics diagnostics, ServerAvailability availability,
        OperatorCommands commands)
    {
        var settings = setup.Settings;
        _receipts = new Receipts(AnswerBudget.Of(Context.System), Self, Context.System.Scheduler, Timers);
        var replies = new ReplyBatcher(settings, Context.Parent, Courier.Of(Context.System), _receipts);
        var served = new ServedRequests(replies, Context.Parent);
        _user = new UserStateMachine(settings, stateMachines, setup.Hooks.Observer, KeptResults.Of(Context.System));
        _queries = new QueryScheduler(Context, Timers, setup, stateMachines, _user, replies, served, _receipts);
        _capturer = new SnapshotCapturer(_user, Context.Parent);
        _restorer = new SnapshotRestorer(settings, stateMachines, setup.Background);
        var local = new LocalServer(Context.System, settings, Context.Parent.Path.Parent, () => (replies.Term, replies.History))
        {
            Availability = availability,
            MemberTokens = stateMachines.MemberTokens,
            Commands = commands,
        };
        _entries = new EntryRunner(Context, setup, diagnostics, _user, local, stateMachines.EventOrigins, replies, served, _queries);
        _user.Attach(local);
        setup.Hooks.Status?.StateMachine = _entries.WithDigest;
        Receive<MarkOpened>(_entries.OnMarkOpened);
        Receive<EntryBatch>(_entries.OnApply);
        Receive<ServeQueries>(OnQueries);
        Receive<CaptureState>(request => _capturer.OnRequest(request, Applier));
        Receive<ApplySkip>(_entries.OnDecision);
        Receive<RetryEntry>(retry => Applier.Retry(retry));
        Receive<DigestComputed>(_entries.OnDigest);
        Receive<StateMachineFailure>(_entries.OnHalted);
        Receive<RestoreSnapshot>(OnRestore);
        Receive<RebuildState>(OnRebuild);
        Receive<BlockingQueryTimeout>(_ => _queries.OnWaitOver(Applier.IsReadable));
        Receive<RunDueQueries>(_ => _queries.RunDue(Applier.IsReadable));
        Receive<EndWaitingQueries>(_queries.OnEndWaitingQueries);
        Receive<ReceiptArrived>(_queries.OnReceipt);
        Receive<TurnGranted>(_queries.OnTurn);
        Receive<CheckTurns>(_ => _queries.CheckTurns());
        Receive<ForgetSilentClients>(_ => _receipts.ForgetSilentClients());
        Receive<CheckBackups>(_ => _queries.CheckBackups());
        Receive<StateBegins>(_entries.OnBegins);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public IStash Stash { get; set; } = null!;

    private Applier<Answer> Applier => _entries.Applier;

    public static Props PropsOf(
        ServerSetup setup, StateMachineFactory stateMachines, ServerDiagnostics diagnostics, ServerAvailability availability,
        OperatorCommands commands) =>
        Props.Create(() => new StateMachineActor(setup, stateMachines, diagnostics, availability, commands))
            .WithDispatcher(setup.Settings.StateMachineDispatcher).WithMailbox(GuardedMailbox.Id);

    protected override void PostStop()
    {
        _restorer.Stop();
        _entries.Stop();
        _receipts.Stop();
        _user.State.ReleaseResults();

        // The rows stay open until each backup has closed its view.
        _user.Dispose();
        _queries.Stop();
        base.PostStop();
    }

    private void OnQueries(ServeQueries serve) =>
        Applier.Read(new StateReader(() => _queries.Serve(serve), why => _queries.Refuse(serve, why)));

    private void OnRestore(RestoreSnapshot request) => PauseToRestore(request.Snapshot, restored =>
    {
        Applier.Restore(restored);
        CrashPoint.Reached(CrashPoint.AfterRestore);
    });

    private void OnRebuild(RebuildState rebuild)
    {
        if (Applier.Awaits(rebuild))
        {
            PauseToRestore(rebuild.Snapshot, restored => Applier.Rebuild(rebuild, restored));
        }
    }

    /// <summary>Reads a snapshot in the background, and stashes all messages meanwhile.</summary>
    private void PauseToRestore(SnapshotMetadata snapshot, Action<ReplicatedCapture<Answer>> then)
    {
        var self = Self;
        _restorer.RestoreAsync(snapshot).ContinueWith(done => self.Tell(done, ActorRefs.NoSender), Context.System.Tasks());
        BecomeStacked(() =>
        {
            Receive<Task<StateRestored>>(done =>
            {
                then(_user.Replace(_restorer.Take(done)));

                // A rebuild's replay reports no progress, so it must count as part of the restore. A long one would look like a hang.
                Context.Parent.Tell(new StateReplaced());
                UnbecomeStacked();
                Stash.UnstashAll();
            });
            ReceiveAny(_ => Stash.Stash());
        });
    }
}

/// <summary>
/// The first message to the state machine's actor, with the mark of how far it has applied. The mark belongs to the server's data, so it is
/// known only once the journal has been read.
/// </summary>
internal sealed record MarkOpened(AppliedMark Mark);

internal sealed record StateBegins(ClusterConfiguration Configuration);

internal sealed record StateReplaced : IMonitorMessage;
