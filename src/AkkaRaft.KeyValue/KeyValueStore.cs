using Akka.Configuration;
using AkkaRaft.Core;
using AkkaRaft.Core.Membership;
using AkkaRaft.Diagnostics;
using AkkaRaft.KeyValue.Auth;
using AkkaRaft.KeyValue.Client;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.KeyValue.Wire;
using AkkaRaft.Messages;
using AkkaRaft.StateMachines;
using AkkaRaft.Transport;
using AkkaRaft.Wire;
using Google.Protobuf;

namespace AkkaRaft.KeyValue;

/// <summary>
/// The state machine of the key-value store. Keys and values are bytes, and old versions are kept until they are compacted. Revisions
/// count changes as in etcd: an empty store is at 1, and each command that changes keys adds 1. After a restore or a recovery, revisions
/// continue far above all earlier ones, so that none is used twice.
/// </summary>
[StoreConfigAttribute]
public sealed class KeyValueStore
    : ISnapshotStateMachine, ITimedStateMachine, IHistoryStateMachine, IAlarmStateMachine, IStateDigest, IAttachedStateMachine
{
    /// <summary>The memory of a key in addition to its record: the array's header and a slot in the tree.</summary>
    private const int OverheadBytesPerKey = 48;

    /// <summary>The memory for the log and for requests. A small heap gives them half of its size.</summary>
    private const long ReservedBytes = 192 << 20;

    private volatile OperatorCommands _commands = OperatorCommands.Unaddressed;

    /// <summary>Creates an empty store.</summary>
    public KeyValueStore() => Auth = new AuthTable(State.Metadata, State.Leases);

    /// <inheritdoc />
    public string Digest => State.Digest;

    // No user's code reads the store's format, so reading it back would only cost time and memory.
    bool ISnapshotStateMachine.VerifiesSnapshots => false;

    bool ITimedStateMachine.NeedsTime =>
        State.Leases.Count > 0 || Auth.Tokens.Count > 0 || State.Compactor.NeedsTime || State.Import.IsRunning;

    /// <summary>
    /// The text of the alarm, or null. It is set from the first write that exceeds the quota until an operator clears it, like etcd's
    /// NOSPACE.
    /// </summary>
    string? IAlarmStateMachine.Alarm => State.Metadata.IsOutOfSpace
        ? "NOSPACE: the store refuses puts and new leases, because it has reached its quota or its leader was short of memory. Delete keys,"
            + $" or raise the quota or the memory limit. Then run {_commands.Quote("limits --clear-alarm")}"
        : null;

    int Data.IHasStateFormat.StateFormat => StoreSnapshot.Format;

    bool IAttachedStateMachine.HasUsers => Auth.IsEnabled;

    ServerProblem? IAttachedStateMachine.Problem => State.Compactor.WarningWith(_commands);

    /// <summary>
    /// Guards <see cref="State"/> and <see cref="Auth"/>, because other threads read them through <see cref="LocalStore"/>. Other packages
    /// use neither the lock nor what it guards.
    /// </summary>
    internal Lock Gate { get; } = new();

    internal StoreState State { get; } = new();

    internal AuthTable Auth { get; private set; }

    /// <summary>The memory that the process may use: its heap limit, or that of its container or machine.</summary>
    internal long MemoryLimitBytes { get; init; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    /// <summary>The log index of the last command that this instance applied. It is not part of the state.</summary>
    internal long AppliedIndex { get; private set; }

    /// <summary>
    /// Whether the keys and old versions no longer fit into the memory twice. This reads without the lock, because an estimate is enough.
    /// </summary>
    private bool IsShortOfMemory
    {
        get
        {
            var usedBytes = State.LiveBytes + State.Keys.OldVersionBytes + ((long)State.Keys.Tree.Count * OverheadBytesPerKey);

            // A follower holds two states while it installs a snapshot.
            var reservedBytes = Math.Min(ReservedBytes, MemoryLimitBytes / 2);
            return 2 * usedBytes > MemoryLimitBytes - reservedBytes;
        }
    }

    /// <inheritdoc />
    public Acceptance Accepts(object command)
    {
        if (command is not StoreRequest request)
        {
            return NoCommand(command);
        }

        if (request.IsMemoryFull || Passwords.IsId(request.Token.Reveal()))
        {
            return Acceptance.No("the command has the form of a log entry. Log in, and send the token itself");
        }

        if (request.Body is RangeRequest)
        {
            return Acceptance.No("a read is a query, not a command. Send it with Raft.Query or QueryAsync");
        }

        if (request.Body is ImportPart part && part.Keys.Any(StoreImport.IsOutOfRange))
        {
            return Acceptance.No($"an imported key has a revision or a version above {StoreImport.MaxNumber}");
        }

        if (request.Body is KeepLeasesAlive { Ids.Count: > SharedRenewals.MaxLeases })
        {
            return Acceptance.No($"one command renews at most {SharedRenewals.MaxLeases} leases");
        }

        return StoreMessages.Find(request.Body) is { IsAccepted: true } ? Acceptance.Yes : NoCommand(request.Body);
    }

    /// <inheritdoc />
    public object? Apply(LogIndex index, object command)
    {
        using var scope = Gate.EnterScope();
        AppliedIndex = index.Value;
        if (command is not StoreRequest received)
        {
            throw new ArgumentException(NoCommand(command).Reason, nameof(command));
        }

        // The leader has already hashed the secrets, unless this store runs inside another state machine.
        var request = Hashed(received);
        var tokenId = request.Token.Reveal();
        if (Auth.IsEnabled || tokenId.Length > 0 || State.Import.IsRunning)
        {
            Auth.Tokens.RenewIfOld(tokenId);
            if (Auth.Check(request.Body, tokenId) is { } refusal)
            {
                return new StoreResponse(refusal, State.Keys.Revision);
            }
        }

        var apply = StoreMessages.Find(request.Body)?.Apply
            ?? throw new ArgumentException($"The key-value store has no command {request.Body.GetType().Name}.", nameof(command));
        var before = State.Compactor.CurrentSizes;
        State.BeginCommand(request.IsMemoryFull);
        var result = apply(State, Auth, request.Body);
        State.Compactor.AfterCommand(before);
        return new StoreResponse(result, State.Keys.Revision);
    }

    /// <inheritdoc />
    public object? Query(object query)
    {
        using var scope = Gate.EnterScope();
        var request = query as StoreRequest ?? throw NoQuery(query);
        var tokenId = Passwords.IdOf(request.Token);
        var tokenIsOld = Auth.Tokens.IsOld(tokenId);
        var revision = State.Keys.Revision;
        if (Auth.Check(request.Body, tokenId) is { } refusal)
        {
            return new StoreResponse(refusal, revision, tokenIsOld);
        }

        if (request.Body is WatchKeys watch)
        {
            var waiting = new WaitingWatch(State, Gate, watch, request.Token) { TokenIsOld = tokenIsOld };
            return waiting.Poll() is { } page ? new StoreResponse(page, revision, tokenIsOld) : waiting;
        }

        return new StoreResponse(Read(request.Body), revision, tokenIsOld);
    }

    void ITimedStateMachine.AdvanceTime(LogIndex index, TimeSpan now)
    {
        using var scope = Gate.EnterScope();
        State.AdvanceTime(now.Ticks);
        Auth.Tokens.Expire();
    }

    /// <summary>
    /// Skips the revisions that clients may have seen before a restore or recovery. Older watches fail as compacted. All logins end too,
    /// because the backup may hold some that have ended since.
    /// </summary>
    void IHistoryStateMachine.BeginHistory(LogIndex index, HistoryStart history)
    {
        using var scope = Gate.EnterScope();
        var keys = State.Keys;
        State.Watchers.WakeAll(keys.Revision + 1);
        keys.Revision = history.ContinueAfter(keys.Revision);
        State.Compactor.CompactTo(keys.Revision);
        Auth.Tokens.Clear();
    }

    /// <inheritdoc />
    public IStateCapture Capture()
    {
        using var scope = Gate.EnterScope();
        return new StoreSnapshot(State.Metadata.ToByteArray(), State.Keys.Capture(), State.Leases.ById, Digest);
    }

    /// <inheritdoc />
    /// <remarks>Discard the store if this throws: it may hold a part of the snapshot.</remarks>
    public void Restore(Stream source)
    {
        StoreSnapshot.Read(source, State);
        Auth = new AuthTable(State.Metadata, State.Leases);
    }

    void IAttachedStateMachine.CheckSettings(Config config) => ConfiguredLimits.In(config);

    void IAttachedStateMachine.FollowFormat(Func<int> format) => State.ClusterFormat = format;

    int IAttachedStateMachine.FormatFor(object command) =>
        command is StoreRequest { Body: KeepLeasesAlive } ? ClusterFormat.SharedRenewals : 0;

    void IAttachedStateMachine.Attach(LocalServer server)
    {
        _commands = server.Commands;
        LocalStore.Of(server.System).Attach(this, server);
    }

    Verdict IAttachedStateMachine.Judge(object request)
    {
        // A store's own serializer reads every request as this type. Accepts and Query refuse any other.
        if (request is not StoreRequest known)
        {
            return Verdict.Anonymous;
        }

        var verdict = VerdictOf(Auth.Access.Check(known.Body, known.Token));
        return StoreMessages.Find(known.Body) is { IsAdministrative: true } && verdict.Refusal is null
            ? verdict with { Act = ((IPrintableCommand)known).ToJson() }
            : verdict;
    }

    Verdict IAttachedStateMachine.JudgeToken(Secret token, bool needsRoot) =>
        VerdictOf(needsRoot ? Auth.Access.CheckRoot(token) : Auth.Access.Check(new CheckToken(), token));

    bool IAttachedStateMachine.IsLogin(object command) => command is StoreRequest { Body: Login };

    string IAttachedStateMachine.SaltOf(string user) => Auth.Access.SaltOf(user);

    object IAttachedStateMachine.ForLog(object command, MemberTokens members)
    {
        var request = (StoreRequest)command;
        if (members.IsOwn(request.Token))
        {
            request = request with { Token = Passwords.MemberId };
        }

        request = Hashed(request);
        return IsShortOfMemory ? request with { IsMemoryFull = true } : request;
    }

    /// <summary>Answers a query that never waits. The caller holds the lock, and has checked the permission.</summary>
    internal IMessage Read(IMessage query)
    {
        var read = StoreMessages.Find(query)?.Query ?? throw NoQuery(query);
        return read(State, Auth, query);
    }

    private static Acceptance NoCommand(object command) => Acceptance.No(
        $"the key-value store has no command {command.GetType().Name}. "
        + "Its commands include SetKey, DeleteKey, CompareAndSetKey and KeyTransaction");

    private static ArgumentException NoQuery(object query) =>
        new($"The key-value store has no query {query.GetType()}. Its queries include GetKey and GetRange.", nameof(query));

    /// <summary>Replaces secrets with their hashes. Returns the same instance if there are none.</summary>
    private static StoreRequest Hashed(StoreRequest request)
    {
        if (request.Body is Login login)
        {
            var tokenId = Passwords.IsToken(login.Token) ? Passwords.IdOf(login.Token) : "";
            return new StoreRequest(new HashedLogin { Name = login.Name, TokenId = tokenId, Verifier = Passwords.VerifierOf(login.Key) });
        }

        var hasNoSecret = request.Token.IsEmpty || Passwords.IsId(request.Token.Reveal());
        return hasNoSecret ? request : request with { Token = Passwords.IdOf(request.Token) };
    }

    /// <summary>
    /// Turns an admission into a verdict. A refusal has the revision 0, so that it tells an unauthenticated caller nothing.
    /// </summary>
    private static Verdict VerdictOf(Admission admission) => admission switch
    {
        { Error: { } error } => new Verdict(admission.Login?.User)
        {
            Refusal = new StoreResponse(error, Revision: 0),
            Kind = AccessChecks.KindOf(error),
            Why = error.Text,
        },
        { Login: { } login } => new Verdict(login.User),
        _ => Verdict.Anonymous,
    };
}
