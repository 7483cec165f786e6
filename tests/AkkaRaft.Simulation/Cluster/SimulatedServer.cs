using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Identity;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Simulation;

/// <summary>Whether a server's process runs.</summary>
internal enum ProcessState
{
    /// <summary>It is down: not started yet, killed, or stopped by itself.</summary>
    Stopped,

    Running,

    /// <summary>Its process is suspended: nothing runs, and all incoming events are queued.</summary>
    Paused,

    /// <summary>Its journal is corrupt. It stays down, because it must not vote or lead with data that may be wrong.</summary>
    Refused,
}

/// <summary>
/// The shell around one server of the core, like the actors in the product. It feeds in inputs, executes the effects one by one, and can
/// crash between any two of them. For the invariants, it keeps a copy of the log in memory and on disk.
/// </summary>
internal sealed partial class SimulatedServer
{
    private readonly World _world;
    private readonly SimulationRandom _random;
    private readonly List<SimulatedEvent> _backlog = [];
    private readonly List<JournalRecord> _synced = [];

    /// <summary>Incremented when the fsync in progress is rescheduled, which invalidates its earlier event.</summary>
    private long _sync;
    private RaftServer? _core;

    /// <summary>How long it will be down after the graceful shutdown that is in progress; null if there is none.</summary>
    private long? _downTimeAfterStop;

    /// <param name="world">The simulated world.</param>
    /// <param name="index">Its number, from 0.</param>
    /// <param name="members">The members that it is configured with; none if it waits to be added.</param>
    /// <param name="options">The protocol's settings.</param>
    /// <param name="random">Its own source of randomness.</param>
    public SimulatedServer(World world, int index, IReadOnlyList<ServerId> members, ProtocolOptions options, SimulationRandom random)
    {
        _world = world;
        _random = random;
        Members = members;
        Options = options;
        Index = index;
        Id = World.IdOf(index);
        NewStateMachine();
        Disk = new SimulatedDisk(random.Fork());
        Clock = new LocalClock(random.Between(0, 1000 * Duration.Second));
    }

    public int Index { get; }

    public ProtocolOptions Options { get; }

    public ServerId Id { get; }

    /// <summary>The members that it is configured with. If there are none, it waits to be added.</summary>
    public IReadOnlyList<ServerId> Members { get; set; }

    /// <summary>Members that an operator told it to form a cluster without.</summary>
    public IReadOnlyList<ServerId> Absent { get; set; } = [];

    public SimulatedDisk Disk { get; private set; }

    /// <summary>When its disk was last replaced.</summary>
    public long HasDiskSince { get; private set; } = long.MinValue / 2;

    public LocalClock Clock { get; }

    public ProcessState Process { get; private set; }

    /// <summary>Incremented at each process start and exit. Events that were scheduled for an earlier value are dropped.</summary>
    public int Life { get; private set; }

    public long StartedAt { get; private set; }

    /// <summary>When it started, by its own clock.</summary>
    public TimeSpan LocalStartTime { get; private set; }

    /// <summary>The servers that have sent it a message with a history since it started, and have not reported a lost disk since.</summary>
    public HashSet<ServerId> KnownToHaveData { get; } = [];

    /// <summary>Whether it belongs to a second cluster, and a server that its founders did not know has reached it since it started.</summary>
    public bool HasMetOlderHistory { get; set; }

    /// <summary>The state of the server itself; null while the process is down.</summary>
    public ProtocolView? Core => _core?.View;

    public StateMachine StateMachine { get; private set; } = null!;

    /// <summary>The log in memory.</summary>
    public SimulatedLog Log { get; } = new();

    /// <summary>The log on disk.</summary>
    public SimulatedLog DurableLog { get; } = new();

    public Term DurableTerm { get; private set; }

    public ServerId? DurableVote { get; private set; }

    /// <summary>What the server was like before its last step, and what that step did to the log.</summary>
    public StepChange Change { get; } = new();

    /// <summary>After how many more effects the process dies; negative for never.</summary>
    public int EffectsUntilCrash { get; set; } = -1;

    /// <summary>How long it is down after a crash of that kind.</summary>
    public long DownTimeAfterCrash { get; set; }

    /// <summary>Whether its process should be running, or has run before.</summary>
    public bool IsInUse => Life > 0;

    /// <summary>Whether its disk still holds what it wrote.</summary>
    public bool IsIntact => !Disk.IsDamaged && !IsOlder && Process != ProcessState.Refused;

    public bool IsUp => Process is ProcessState.Running or ProcessState.Paused;

    public bool IsStopping => _downTimeAfterStop is not null;

    public bool IsLeader => Core is { Role: RaftRole.Leader };

    public TimeSpan LocalTime => Clock.At(_world.Now);

    /// <summary>Reads the journal and starts the protocol, unless the journal or the snapshots that it needs are corrupt.</summary>
    public void Start()
    {
        Life++;
        StartedAt = _world.Now;
        LocalStartTime = LocalTime;
        KnownToHaveData.Clear();
        HasMetOlderHistory = false;
        if (Disk.Recover(out var records) == Recovery.Corrupt || Recover(records) is not { } state)
        {
            Process = ProcessState.Refused;
            History.Invariants.Innocents.OnRefusedAsCorrupt(this);
            _world.Trace?.Note($"{Id} refuses to start: its journal or a snapshot is corrupt");
            return;
        }

        var onDisk = new Promise(state.CurrentTerm, state.LastIndex);
        var isNew = state.IsEmpty;
        if (isNew)
        {
            // As in MarkSlot.Open: the server may now join another history.
            _mark = default;
            _syncedMark = default;
        }

        Build = _world.LatestBuild;
        Rule = Setting ?? _world.LatestRule;
        NewStateMachine();
        StateMachine.State.Configuration = state.Bootstrap ?? ClusterConfiguration.Empty;
        Process = ProcessState.Running;
        var newHistory = _world.Histories.NewName(WallClock);
        _core = new RaftServer(Id, Members, state, Options, _random.NextULong(), Disk.Incarnation, newHistory, Profile);
        _world.Trace?.Note($"{Id} starts with entries from {Log.LastIncludedIndex + 1} to {Log.LastIndex}");
        History.Invariants.AfterStart(this);
        AskForPromises(onDisk, isNew);
    }

    private void TakePart()
    {
        IsAsking = false;
        Step(new Started(LocalTime) { IsRestart = WaitsAtColdStart, HasCutWrite = Disk.HasCutMark, ListedMembers = [.. Members] });
        StepAnswers();
        if (Absent.Count > 0 && Core is { History: 0 })
        {
            Step(new FormCluster(LocalTime, Absent));
        }

        _toldFull = false;
        CheckDisk();
    }

    /// <summary>Ensures that the server is running and waiting to be added.</summary>
    public void BeAdded()
    {
        if (!IsInUse)
        {
            Start();
        }
    }

    /// <summary>Kills the process. It restarts after a delay, or never if the delay is negative.</summary>
    public void Stop(string why, long restartAfter, bool powerLost = false)
    {
        if (!IsUp)
        {
            return;
        }

        _world.Trace?.Note($"{Id} stops: {why}");
        EndProcess(powerLost);
        RestartAfter(restartAfter);
    }

    public void EndProcess(bool powerLost)
    {
        if (powerLost)
        {
            Disk.PowerLost();
            _mark = _syncedMark with { Id = 0 };
        }
        else
        {
            Disk.ProcessKilled();
            _world.Network.EndConnectionsOf(Index);
        }

        UpdateDirectory(powerLost);
        Process = ProcessState.Stopped;
        _core = null;
        IsAsking = false;
        EffectsUntilCrash = -1;
        _backlog.Clear();
        _requests.Clear();
        _admitted.Clear();
        _admission = null;
        _downTimeAfterStop = null;
        _batch.Clear();
        _forStateMachine.Clear();
        EntriesWaitSince = null;
        _fromStateMachine.Clear();
        HaltedAt = null;
        _toStore.Clear();
    }

    /// <summary>Clears the memory of a dead process, so that a search treats servers with equal disks as equal.</summary>
    public void ClearMemory()
    {
        StateMachine = null!;
        _applier = null!;
        _startCheck = new StartCheck(Id, LatestStart, onDisk: default, isNew: false);
        _nextRequest = 0;
        Array.Clear(_timerSettings);
        Log.Clear();
    }

    /// <summary>Begins a graceful shutdown. The process ends when the protocol says so.</summary>
    /// <param name="restartAfter">How long it then stays down.</param>
    /// <param name="killedAfter">When an impatient supervisor kills it, or null.</param>
    public void BeginStop(long restartAfter, long? killedAfter = null)
    {
        if (Process != ProcessState.Running || IsAsking || _downTimeAfterStop is not null)
        {
            return;
        }

        _world.Statistics.GracefulShutdowns++;
        _downTimeAfterStop = restartAfter;
        if (killedAfter is { } timeout)
        {
            _world.Schedule(_world.Now + timeout, new SimulatedEvent(EventKind.StopEnds, Index, Life, null, restartAfter));
        }

        Step(new Stopping(LocalTime));
        EndStopIfFinished();
    }

    /// <summary>Kills the process if it is stopping.</summary>
    public void EndStop(long restartAfter)
    {
        if (_downTimeAfterStop is not null)
        {
            Stop("it is killed while it stops", restartAfter);
        }
    }

    private void EndStopIfFinished()
    {
        if (Core is not { StopPhase: StopPhase.Finished or StopPhase.TimedOut } core)
        {
            return;
        }

        Interpret([.. core.LastReports(_mark).Select(report => new SendReport(report))]);
        _syncedMark = _mark;
        Stop("it has stopped on purpose", _downTimeAfterStop ?? 0);
    }

    /// <summary>Reschedules the restart of a stopped process. A negative delay cancels the restart.</summary>
    public void RestartAfter(long time)
    {
        if (Process != ProcessState.Stopped)
        {
            return;
        }

        Life++;
        if (time >= 0)
        {
            _world.Schedule(_world.Now + time, new SimulatedEvent(EventKind.Restart, Index, Life));
        }
    }

    /// <summary>Ends a disk stall, including for the fsync in progress.</summary>
    public void EndStall()
    {
        Disk.StallUntil(0);
        if (Disk.IsSyncing)
        {
            _world.Schedule(_world.Now + Disk.MeanLatency, new SimulatedEvent(EventKind.DiskSynced, Index, Life, null, ++_sync));
        }
    }

    public void Pause()
    {
        if (Process == ProcessState.Running)
        {
            Process = ProcessState.Paused;
        }
    }

    public void Resume()
    {
        if (Process != ProcessState.Paused)
        {
            return;
        }

        Process = ProcessState.Running;
        StartSync();
        HandleBacklog();
    }

    private void HandleBacklog()
    {
        var waiting = _backlog.ToArray();
        _backlog.Clear();
        foreach (var simulatedEvent in waiting)
        {
            Receive(simulatedEvent);
        }
    }

    /// <summary>Delivers an event to the server.</summary>
    public void Receive(in SimulatedEvent simulatedEvent)
    {
        var isOfThisLife = simulatedEvent.Life == Life;
        switch (simulatedEvent.Kind)
        {
            case EventKind.Restart:
                if (isOfThisLife && Process == ProcessState.Stopped)
                {
                    Start();
                }

                break;
            case EventKind.DiskSynced:
                if (isOfThisLife && simulatedEvent.Number == _sync)
                {
                    OnDiskSynced();
                }

                break;
            default:
                if (simulatedEvent.Life != 0 && !isOfThisLife)
                {
                    break;
                }

                if (Process == ProcessState.Paused)
                {
                    _backlog.Add(simulatedEvent);
                }
                else if (Process == ProcessState.Running)
                {
                    Handle(simulatedEvent);
                    AdmitWaiting();
                    EndStopIfFinished();
                }

                break;
        }
    }

    private void Handle(in SimulatedEvent simulatedEvent)
    {
        if (IsAsking)
        {
            HandleWhileAsking(simulatedEvent);
            return;
        }

        switch (simulatedEvent.Kind)
        {
            case EventKind.Message:
                OnMessage((Envelope)simulatedEvent.Payload!);
                break;
            case EventKind.Disconnected:
                Step(new PeerDisconnected(LocalTime, World.IdOf((int)simulatedEvent.Number)));
                break;
            case EventKind.Timer:
                OnTimer(simulatedEvent.Number);
                break;
            case EventKind.Persisted:
                Step(new Persisted(LocalTime, simulatedEvent.Number));
                break;
            case EventKind.Batch:
                ProposeBatch();
                break;
            case EventKind.StateMachine:
                RunStateMachine();
                break;
            case EventKind.Progress:
                DeliverProgress();
                break;
            case EventKind.StateReport:
                Step(new ReportReceived(LocalTime, (StateReport)simulatedEvent.Payload!));
                break;
            case EventKind.DigestComputed:
                HandToStateMachine((ComputedDigest)simulatedEvent.Payload!);
                break;
            case EventKind.DiskCheck:
                CheckDisk();
                break;
            case EventKind.StartCheckTimeout:
                AskAgain();
                break;
            case EventKind.StopEnds:
                EndStop(restartAfter: simulatedEvent.Number);
                break;
            case EventKind.SnapshotWritten:
                OnSnapshotWritten((SnapshotMetadata)simulatedEvent.Payload!);
                break;
            case EventKind.SnapshotFailed:
                OnSnapshotFailed(simulatedEvent.Payload as SnapshotMetadata);
                break;
            case EventKind.ChunkStored:
                OnChunkStored();
                break;
            case EventKind.Trim:
                OnTrim((Compact)simulatedEvent.Payload!);
                break;
            case EventKind.Request:
                OnRequest((Attempt)simulatedEvent.Payload!, isForwarded: false);
                break;
            case EventKind.ForwardedRequest:
                OnRequest((Attempt)simulatedEvent.Payload!, isForwarded: true);
                break;
        }
    }
}
