using System.IO.Hashing;
using AkkaRaft.Core;
using AkkaRaft.StateMachine;

namespace AkkaRaft.KeyValue;

/// <summary>
/// The state machine of the key-value store. Keys and values are bytes, and old versions are kept until they are compacted. Revisions
/// count changes as in etcd: an empty store is at 1, and each command that changes keys adds 1. After a restore or a recovery, revisions
/// continue far above all earlier ones, so that none is used twice.
/// </summary>
public sealed class KeyValueStore : ISnapshotStateMachine, ITimedStateMachine, IHistoryStateMachine, IStateDigest, IAttachedStateMachine
{
    private const int TrimBytesPerCommand = 4096;
    private const int MinTrimBytesPerTimeEntry = 1 << 20;
    private const int MaxTrimBytesPerTimeEntry = 64 << 20;
    private const int CheckpointsPerHistoryAge = 10;

    /// <summary>The memory of a key in addition to its record: the array's header and a slot in the tree.</summary>
    private const int OverheadBytesPerKey = 48;

    /// <summary>How long watchers have to read a delete that would push itself out of the history.</summary>
    private const long LargeDeleteLife = 5 * TimeSpan.TicksPerSecond;

    /// <summary>The server's actor checks permissions too, and must not wait for a long command.</summary>
    private static readonly TimeSpan LockPatience = TimeSpan.FromMilliseconds(10);

    private readonly PasswordChecks _passwordChecks = new();
    private long _nextRevision;
    private bool _isMemoryFull;

    /// <summary>Creates an empty store.</summary>
    public KeyValueStore() => Reset(new StoreMetadata { Limits = new KeyValueLimits().ToMessage(), Auth = new() }, new VersionedKeys());

    /// <inheritdoc />
    public string Digest => (XxHash128.HashToUInt128(Metadata.ToByteArray()) + Keys.Hash + Leases.Hash
        + StoreSnapshot.HashOf(Keys.Revision, Keys.CompactedRevision, Keys.Changes.First, Keys.Changes.Next)).ToString("x32");

    /// <inheritdoc />
    public bool NeedsTime => Leases.Count > 0 || Metadata.Auth.Tokens.Count > 0 || Keys.NeedsTrim(Metadata.Limits.HistoryBytes)
        || Metadata.LargeDeletes.Count > 0 || (Metadata.Limits.HistoryAge > 0 && Keys.CompactedRevision < Keys.Revision);

    int IAttachedStateMachine.StateFormat => StoreSnapshot.Format;

    /// <summary>Held during each change, because other threads read the store through <see cref="LocalStore"/>.</summary>
    internal Lock Gate { get; } = new();

    internal StoreMetadata Metadata { get; private set; } = null!;

    internal VersionedKeys Keys { get; private set; } = null!;

    internal LeaseTable Leases { get; private set; } = null!;

    internal AuthTable Auth { get; private set; } = null!;

    internal WatcherIndex Watchers { get; } = new();

    /// <summary>Limits the keys that expire in one step. Removing a million at once would delay heartbeats and cause an election.</summary>
    internal int KeysExpiredAtOnce { get; init; } = 20_000;

    /// <summary>The memory that the process may use: its heap limit, or that of its container or machine.</summary>
    internal long MemoryLimitBytes { get; init; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    /// <summary>The log index of the last command that this instance applied. It is not part of the state.</summary>
    internal long AppliedIndex { get; private set; }

    /// <summary>The size that counts toward the quota. Old versions have their own limit.</summary>
    internal long SizeBytes => Keys.LiveBytes + ((long)Leases.Count * LeaseTable.LeaseBytes);

    /// <summary>
    /// The other half of the memory is for the log, requests and garbage. This reads without the lock, because an estimate is enough.
    /// </summary>
    private bool IsShortOfMemory => SizeBytes + Keys.HistoryBytes + ((long)Keys.Tree.Count * OverheadBytesPerKey) > MemoryLimitBytes / 2;

    /// <summary>The history's limit, with room for recent large deletes.</summary>
    private long MaxHistoryBytes => Metadata.LargeDeletes.Count == 0
        ? Metadata.Limits.HistoryBytes
        : long.CreateSaturating((Int128)Metadata.Limits.HistoryBytes + Metadata.LargeDeletes.Sum(delete => delete.Bytes));

    /// <inheritdoc />
    public Acceptance Accepts(object command) => command switch
    {
        StoreRequest request when request.IsMemoryFull || Passwords.IsId(request.Token) =>
            Acceptance.No("the command has the form of a log entry. Log in, and send the token itself"),
        StoreRequest
        {
            Body: PutRequest or TxnRequest or CompactionRequest or GrantLease or KeepLeaseAlive or RevokeLease or StoreLimits or SetAlarm
                or PublishMember or CheckToken or Login or EnableAuth or AuthDisableRequest or AddUser or ChangePassword
                or AuthUserDeleteRequest or AuthUserGrantRoleRequest or AuthUserRevokeRoleRequest or AuthRoleAddRequest
                or AuthRoleDeleteRequest or AuthRoleGrantPermissionRequest or AuthRoleRevokePermissionRequest,
        } => Acceptance.Yes,
        StoreRequest { Body: RangeRequest } => Acceptance.No("a read is a query, not a command. Send it with Raft.Query or QueryAsync"),
        _ => Acceptance.No(
            $"the key-value store has no command {((command as StoreRequest)?.Body ?? command).GetType().Name}. "
            + "Its commands include SetKey, DeleteKey, CompareAndSetKey and KeyTransaction"),
    };

    /// <inheritdoc />
    public object? Apply(LogIndex index, object command)
    {
        using var scope = Gate.EnterScope();
        AppliedIndex = index.Value;
        BeginRevision();

        // The leader has already hashed the secrets, unless this store runs inside another state machine.
        var request = Hashed(command as StoreRequest ?? throw new ArgumentException(Accepts(command).Reason, nameof(command)));
        _isMemoryFull = request.IsMemoryFull;
        if (Auth.IsEnabled || request.Token.Length > 0)
        {
            Auth.Renew(request.Token);
            if (Auth.Check(request.Body, request.Token) is { } refusal)
            {
                return new StoreResponse(refusal, Keys.Revision);
            }
        }

        var historyBytes = Keys.HistoryBytes;
        var liveBytes = Keys.LiveBytes;
        var result = Execute(request.Body);
        KeepIfLargeDelete(historyBytes, liveBytes);
        Keys.Trim(MaxHistoryBytes, TrimBytesPerCommand + Keys.HistoryBytes - historyBytes);
        return new StoreResponse(result, Keys.Revision);
    }

    /// <inheritdoc />
    public object? Query(object query)
    {
        using var scope = Gate.EnterScope();
        var request = query as StoreRequest ?? throw NoQuery(query);
        var tokenId = Passwords.IdOf(request.Token);
        var refusal = Auth.Check(request.Body, tokenId);
        var tokenIsOld = Auth.IsOld(tokenId);
        if (refusal is null && request.Body is WatchKeys watch)
        {
            var waiting = new WaitingWatch(this, watch, request.Token) { TokenIsOld = tokenIsOld };
            return waiting.Poll() is { } page ? new StoreResponse(page, Keys.Revision, tokenIsOld) : waiting;
        }

        return new StoreResponse(refusal ?? Read(request.Body), Keys.Revision, tokenIsOld);
    }

    /// <inheritdoc />
    public void AdvanceTime(LogIndex index, TimeSpan now)
    {
        using var scope = Gate.EnterScope();
        Metadata.Now = now.Ticks;
        var historyBytes = Keys.HistoryBytes;
        var liveBytes = Keys.LiveBytes;
        for (var keys = KeysExpiredAtOnce; keys > 0 && Leases.NextExpired(now.Ticks) is { } expired;)
        {
            // Leases without keys count toward the limit too.
            BeginRevision();
            keys -= Math.Max(1, RemoveKeys(expired, keys));
        }

        KeepIfLargeDelete(historyBytes, liveBytes);
        Leases.SetDeadlines(now.Ticks);
        Auth.ExpireTokens();
        CompactByAge();
        while (Metadata.LargeDeletes is [var oldest, ..] && oldest.Until <= now.Ticks)
        {
            Metadata.LargeDeletes.RemoveAt(0);
        }

        var excessBytes = Keys.HistoryBytes - MaxHistoryBytes;
        Keys.Trim(MaxHistoryBytes, Math.Clamp(excessBytes, MinTrimBytesPerTimeEntry, MaxTrimBytesPerTimeEntry));
    }

    /// <summary>Skips the revisions that clients may have seen before a restore or recovery. Older watches fail as compacted.</summary>
    public void BeginHistory(LogIndex index, HistoryStart history)
    {
        using var scope = Gate.EnterScope();
        Watchers.WakeAll(Keys.Revision + 1);
        Keys.Revision = history.ContinueAfter(Keys.Revision);
        Keys.CompactedRevision = Keys.Revision;
    }

    /// <inheritdoc />
    public IStateCapture Capture()
    {
        using var scope = Gate.EnterScope();
        return new StoreSnapshot(Metadata.ToByteArray(), Keys.Capture(), Leases.ById, Digest);
    }

    /// <inheritdoc />
    /// <remarks>Discard the store if this throws: it may hold a part of the snapshot.</remarks>
    public void Restore(Stream source) => StoreSnapshot.Read(source, this);

    void IAttachedStateMachine.Attach(LocalServer server) => LocalStore.Of(server.System).Attach(this, server);

    bool? IAttachedStateMachine.MayAdminister(string token)
    {
        if (!Gate.TryEnter(LockPatience))
        {
            return null;
        }

        try
        {
            return MayAdminister(token);
        }
        finally
        {
            Gate.Exit();
        }
    }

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

    internal static StoreError? Validate(PutRequest put) => put switch
    {
        { Key.IsEmpty: true } => StoreErrors.EmptyKey,
        { IgnoreValue: true, Value.IsEmpty: false } => StoreErrors.ValueProvided,
        { IgnoreLease: true, Lease: not 0 } => StoreErrors.LeaseProvided,
        _ => null,
    };

    internal void Reset(StoreMetadata metadata, VersionedKeys keys)
    {
        Keys = keys;
        Leases = new LeaseTable();
        Use(metadata);
    }

    internal void Use(StoreMetadata metadata)
    {
        Metadata = metadata;
        Auth = new AuthTable(metadata, Leases);
    }

    internal IMessage Execute(IMessage command)
    {
        switch (command)
        {
            case PutRequest put:
                return Validate(put) ?? Check(put) ?? CheckSpace(put.Key.Length + put.Value.Length) ?? (IMessage)Put(put);
            case TxnRequest txn:
                return new Transaction(Keys, this).Run(txn);
            case GrantLease { TimeToLive: > LeaseTable.MaxSeconds * TimeSpan.TicksPerSecond }:
                return StoreErrors.LeaseTooLong;
            case GrantLease grant:
                return grant.Id == 0 || Leases.ById.ContainsKey(grant.Id)
                    ? StoreErrors.LeaseExists
                    : CheckSpace(LeaseTable.LeaseBytes) ?? (IMessage)Leases.Start(grant.Id, grant.TimeToLive);
            case KeepLeaseAlive keep:
                return Leases.Find(keep.Id, Metadata.Now) is { } lease
                    ? Leases.Start(keep.Id, lease.TimeToLive)
                    : StoreErrors.LeaseNotFound;
            case RevokeLease revoke:
                return Revoke(revoke.Id);
            case CompactionRequest { Revision: var revision } when revision <= Keys.CompactedRevision || revision > Keys.Revision:
                return revision > Keys.Revision ? StoreErrors.FutureRevision : StoreErrors.Compacted;
            case CompactionRequest compaction:
                Keys.CompactedRevision = compaction.Revision;
                break;
            case StoreLimits and not { HistoryBytes: >= 0, HistoryAge: >= 0, QuotaBytes: > 0 }
                or StoreLimits and not { MaxKeysPerWrite: > 0, MaxTokens: > 0, MaxAuthEntries: > 0 }:
                return StoreErrors.InvalidLimits;
            case StoreLimits limits:
                Metadata.Limits = limits;
                Metadata.Checkpoints.Clear();
                break;
            case SetAlarm alarm:
                Metadata.IsOutOfSpace = alarm.IsRaised;
                break;
            case PublishMember member:
                Metadata.Members[member.Name] = member;
                break;
            case not CheckToken:
                return Auth.Apply(command);
        }

        return new Ok();
    }

    internal IMessage Read(IMessage query) => query switch
    {
        RangeRequest range =>
            RangeReader.Validate(range) ?? RangeReader.CheckRevision(Keys, range.Revision) ?? (IMessage)RangeReader.ReadPage(Keys, range),
        GetLease get => Leases.Describe(get.Id, Metadata.Now, get.WithKeys),
        GetLimits => Metadata.Limits,
        CheckToken => new Ok(),
        PutRequest or TxnRequest => StoreErrors.WriteAsQuery,
        _ => Auth.Read(query) ?? throw NoQuery(query),
    };

    internal StoreError? Check(PutRequest put) =>
        (put.IgnoreValue || put.IgnoreLease) && Keys.Find(put.Key.Span) is null ? StoreErrors.KeyNotFound
        : put.Lease != 0 && Leases.Find(put.Lease, Metadata.Now) is null ? StoreErrors.LeaseNotFound : null;

    /// <summary>Raises the alarm if a write would exceed the quota. As in etcd, it stays raised until an operator clears it.</summary>
    internal StoreError? CheckSpace(int addedBytes)
    {
        Metadata.IsOutOfSpace |= _isMemoryFull || SizeBytes + addedBytes > Metadata.Limits.QuotaBytes;
        return Metadata.IsOutOfSpace ? StoreErrors.NoSpace : null;
    }

    internal PutResult Put(PutRequest put)
    {
        var previous = put.PrevKv || put.IgnoreValue || put.IgnoreLease
            ? Keys.Find(put.Key.Span)?.ToMessage(keyOnly: !put.PrevKv && !put.IgnoreValue)
            : null;
        var value = put.IgnoreValue ? previous!.Value : put.Value;
        var existed = Write(put.Key.Span, value.Span, put.IgnoreLease ? previous!.Lease : put.Lease, KeyEventKind.Set);
        return new PutResult { Existed = existed, Previous = put.PrevKv ? previous : null };
    }

    /// <summary>Returns whether the key existed.</summary>
    internal bool Write(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long lease, KeyEventKind kind)
    {
        Keys.Revision = _nextRevision;
        var before = Keys.Write(key, value, lease, kind);
        if (before.Lease != lease)
        {
            Leases.Move(key, before.Lease, lease);
        }

        if (!Watchers.IsEmpty)
        {
            Watchers.Wake(key, _nextRevision);
        }

        return before.Version > 0;
    }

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

        var hasNoSecret = request.Token.Length == 0 || Passwords.IsId(request.Token);
        return hasNoSecret ? request : request with { Token = Passwords.IdOf(request.Token) };
    }

    private bool? MayAdminister(string token)
    {
        if (!Auth.IsEnabled)
        {
            return true;
        }

        var needsRoot = new CheckToken { NeedsRoot = true };
        if (PasswordChecks.TryParse(token, out var name, out var password))
        {
            return Auth.Allows(name, needsRoot) && Auth.PasswordOf(name) is { } stored
                ? _passwordChecks.Matches(name, password, stored)
                : false;
        }

        return Auth.Check(needsRoot, Passwords.IdOf(token)) is null;
    }

    private void BeginRevision() => _nextRevision = Keys.Revision + 1;

    /// <summary>
    /// Lets the history exceed its limit for a few seconds after a large delete, because even watchers that are up to date need time to
    /// read it. The deleted values were in memory before, so this needs no more.
    /// </summary>
    private void KeepIfLargeDelete(long historyBytesBefore, long liveBytesBefore)
    {
        var addedBytes = Keys.HistoryBytes - historyBytesBefore;
        if (Keys.LiveBytes >= liveBytesBefore || addedBytes <= Metadata.Limits.HistoryBytes / 2)
        {
            return;
        }

        var until = Metadata.Now + LargeDeleteLife;
        if (Metadata.LargeDeletes is [.., var last] && last.Until == until)
        {
            last.Bytes += addedBytes;
        }
        else
        {
            Metadata.LargeDeletes.Add(new LargeDelete { Until = until, Bytes = addedBytes });
        }
    }

    /// <summary>Ends a lease and removes its keys. If there are too many for one step, <c>AdvanceTime</c> removes the rest.</summary>
    private IMessage Revoke(long id)
    {
        var result = Leases.Describe(id, Metadata.Now);
        if (result is LeaseState lease)
        {
            Leases.Put(id, new StoredLease(lease.TimeToLive, Metadata.Now));
            RemoveKeys(id, KeysExpiredAtOnce);
        }

        return result;
    }

    private int RemoveKeys(long lease, int limit)
    {
        var keys = Leases.KeysOf(lease).Take(limit).ToList();
        keys.ForEach(key => Write(key.Span, [], 0, KeyEventKind.Expired));
        if (Leases.KeysOf(lease).Count == 0)
        {
            Leases.Remove(lease);
        }

        return keys.Count;
    }

    private void CompactByAge()
    {
        var (age, now, checkpoints) = (Metadata.Limits.HistoryAge, Metadata.Now, Metadata.Checkpoints);
        if (age > 0 && (checkpoints.Count == 0 || now - checkpoints[^1].Time > age / CheckpointsPerHistoryAge))
        {
            checkpoints.Add(new Checkpoint { Time = now, Revision = Keys.Revision });
        }

        for (; checkpoints.Count > 0 && now - checkpoints[0].Time >= age; checkpoints.RemoveAt(0))
        {
            Keys.CompactedRevision = Math.Max(Keys.CompactedRevision, checkpoints[0].Revision);
        }
    }
}
