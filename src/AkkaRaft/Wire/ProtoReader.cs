using System.Runtime.Serialization;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Diagnostics;
using AkkaRaft.FileSystem;
using AkkaRaft.Messages;
using Google.Protobuf;
using Riok.Mapperly.Abstractions;

namespace AkkaRaft.Wire;

/// <summary>The reverse of <see cref="ProtoWriter"/>. It rejects values that no server would send.</summary>
[Mapper(RequiredMappingStrategy = RequiredMappingStrategy.Target, ThrowOnPropertyMappingNullMismatch = true)]
internal static partial class ProtoReader
{
    /// <summary>The largest number accepted in a message. It is low enough that adding two such numbers cannot overflow.</summary>
    public const long MaxNumber = long.MaxValue / 2;

    private const string CorrelationId = nameof(Raft.Reply.CorrelationId);

    public static partial MessagePart Read(Proto.MessagePart part);
    public static partial PartReceipt Read(Proto.PartReceipt receipt);
    public static partial StatusAnswer Read(Proto.StatusAnswer answer);
    public static partial RaftStatus Read(Proto.Status status);
    public static partial StateMachineList Read(Proto.StateMachineList list);
    public static partial BackupTaken Read(Proto.BackupTaken taken);
    public static partial BackupPart Read(Proto.BackupPart part);

    [MapProperty(CorrelationId, CorrelationId, Use = nameof(AnyNumber))]
    public static partial AskMessage Read(Proto.AskMessage message);

    [MapperIgnoreTarget(nameof(Raft.Rejected.Cause))]
    [MapProperty(CorrelationId, CorrelationId, Use = nameof(AnyNumber))]
    public static partial Raft.Rejected ReadRejected(Proto.AskFailed reply);

    [MapProperty(CorrelationId, CorrelationId, Use = nameof(AnyNumber))]
    public static partial Raft.Indeterminate ReadIndeterminate(Proto.AskFailed reply);

    [MapperIgnoreTarget(nameof(Raft.QueryFailed.Cause))]
    [MapProperty(CorrelationId, CorrelationId, Use = nameof(AnyNumber))]
    public static partial Raft.QueryFailed Read(Proto.QueryFailed reply);
    public static partial JournalOwner Read(Proto.JournalOwner owner);
    public static partial Bootstrapped Read(Proto.Bootstrapped record);
    public static partial SnapshotRecorded Read(Proto.SnapshotRecorded record);

    public static long Number(long value) => value is >= 0 and <= MaxNumber
        ? value
        : throw new SerializationException($"A message has the number {value}, which is outside the range 0 to {MaxNumber}.");

    /// <summary>Reads a number without checking its range, because only its sender interprets it.</summary>
    [UserMapping(Default = false)]
    public static long? AnyNumber(long? value) => value;

    /// <summary>The reverse of <see cref="ProtoWriter.WriteFormat"/>.</summary>
    [UserMapping(Default = false)]
    public static int ReadFormat(int format) => format == 0 ? ClusterFormat.Base : format;

    public static ServerId Server(string name) => new(name);
    public static Term Term(long value) => new(Number(value));
    public static LogIndex Index(long value) => new(Number(value));
    public static SessionId Session(long value) => new(Number(value));
    public static TimeSpan Time(long value) => TimeSpan.FromTicks(Number(value));

    public static DateTime Utc(long ticks) => new(ticks, DateTimeKind.Utc);

    public static T Present<T>(T? part) => part ?? throw new SerializationException($"A message has no {typeof(T).Name}.");

    // Mapperly does not use our own mappings for the items of a repeated field (tests/Upstream/mapperly-repeated-fields.sh).
    public static ClientMessage Read(Proto.ClientMessage message) => new([.. message.Requests.Select(Read)])
    {
        ClusterId = message.ClusterId,
        History = Number(message.History),
        Forwarding = message.Forwarding is { } route ? Read(route) : null,
        Overdue = [.. message.Overdue],
        Canceled = [.. message.Canceled],
        Shed = message.Shed,
        Receipt = message.Receipt,
    };

    public static ReportMessage Read(Proto.StateReport report)
    {
        var route = Read(Present(report.Route));
        return new ReportMessage(route.ClusterId, Read(report, route.From, route.To))
        {
            Token = report.Token,
        };
    }

    public static Relayed Read(Proto.Relayed relayed)
    {
        IRaftWireMessage message = relayed switch
        {
            { Requests: { } requests } => Read(requests),
            { ServerRequest: { } request } when Read(request) is ServerRequest read => read,
            { Answers: { } answers } => Read(answers),
            { Status: { } status } => Read(status),
            _ => throw new ArgumentException("it has neither a request nor an answer"),
        };
        return new Relayed(relayed.Server, message) { Caller = relayed.Caller, CallerName = relayed.CallerName, Link = relayed.Link };
    }

    public static Raft.StatusReply ReadStatusReply(Proto.Status status) => new(Read(status)) { CorrelationId = status.CorrelationId };

    public static Answers Read(Proto.Answers answers)
    {
        List<Answer> items = [.. answers.Items.Select(Read)];
        var sharesResults = SharedResults.RestoreRepeats(answers, items);
        return new Answers(Server(answers.Server), Term(answers.Term), items, answers.ClusterId, Number(answers.History))
        {
            MaxRequestBytes = answers.MaxRequestBytes,
            BytesAhead = answers.BytesAhead,
            Receipt = answers.Receipt,
            SharesResults = sharesResults,
        };
    }

    // The position may be negative, which a generated mapping would refuse.
    public static ReadEvents Read(Proto.ReadEvents query) =>
        new(query.After, query.MaxBytes) { Handler = query.Handler, Entity = query.Entity };

    public static EventPage Read(Proto.EventPage page) => new([.. page.Events.Select(Read)], Number(page.Oldest), Number(page.Last))
    {
        ReadUpTo = Number(page.ReadUpTo),
        History = Number(page.History),
    };

    public static StoredEvent Read(Proto.StoredEvent stored) =>
        new(Number(stored.Position), Index(stored.Index), Utc(stored.Time), Number(stored.History), Read(Present(stored.Payload)));

    public static ReplicatedTimer Read(Proto.SnapshotTimer timer, long number) =>
        new(timer.Name, Read(Present(timer.Command)), Utc(timer.Due), Period(timer.Period), number) { Backoff = Time(timer.Backoff) };


    public static ClusterConfiguration Read(Proto.Configuration members) => new(
        members.Voters.Select(Server), members.OutgoingVoters.Select(Server), members.Learners.Select(Server),
        members.Addresses.ToDictionary(pair => Server(pair.Key), pair => pair.Value), members.Promotable.Select(Server),
        members.Incarnations.ToDictionary(pair => Server(pair.Key), pair => Number(pair.Value)))
    {
        History = Number(members.History),
        IsRestored = members.IsRestored,
        Origin = Number(members.Origin),
        Founders = [.. members.Founders.Select(Server)],
        Format = ReadFormat(members.Format),
        AwaitsMajority = members.AwaitsMajority,
    };

    public static LogEntry Read(Proto.Entry entry, LogIndex index) =>
        new(index, Term(entry.Term), Read(entry)) { Time = Utc(entry.Time), LeaderApplied = Index(entry.LeaderApplied) };

    public static EntriesAppended Read(Proto.EntriesAppended record) => new(Read(record.Entries, record.FirstIndex));

    public static TermAndVote Read(Proto.TermAndVote record) =>
        new(Term(record.CurrentTerm), record.HasVotedFor ? Server(record.VotedFor) : null, Number(record.History));

    public static PeerMessage Read(Proto.PeerMessage received)
    {
        var from = Server(received.From);
        var to = Server(received.To);
        var term = Term(received.Term);
        RaftMessage content = received switch
        {
            { AppendEntries: { } message } =>
                Read(message, from, to, term, Read(message.Entries, message.PrevLogIndex + 1), PartOf(message)),
            { InstallSnapshot: { } chunk } when Number(chunk.Offset) + chunk.Data.Length > chunk.Snapshot?.SizeBytes =>
                throw new SerializationException($"A chunk extends past the {chunk.Snapshot.SizeBytes} bytes of its snapshot."),
            { AppendEntriesReply: { } message } => Read(message, from, to, term),
            { PreVote: { } message } => Read(message, from, to, term),
            { PreVoteReply: { } message } => Read(message, from, to, term),
            { RequestVote: { } message } => Read(message, from, to, term),
            { RequestVoteReply: { } message } => Read(message, from, to, term),
            { InstallSnapshot: { } message } => Read(message, from, to, term),
            { InstallSnapshotReply: { } message } => Read(message, from, to, term),
            { ReadIndexRequest: { } message } => Read(message, from, to, term),
            { ReadIndexReply: { } message } => Read(message, from, to, term),
            { JoinRequest: { } message } => Read(message, from, to, term),
            { JoinReply: { } message } => Read(message, from, to, term),
            { TimeoutNow: not null } => new TimeoutNow(from, to, term),
            { StartAnnounced: { } message } => new StartAnnounced(from, to, term, Number(message.Round)),
            { StartAcknowledged: { } reply } => Read(reply, from, to, term, new(Term(reply.PromisedTerm), Index(reply.PromisedIndex))),
            _ => throw Unknown("A message"),
        };
        return PeerMessage.Of(received.ClusterId, content) with
        {
            Incarnation = Number(received.Incarnation),
            Start = Number(received.Start),
            History = Number(received.History),
            IsUnheard = received.IsUnheard,
            IsAtLoggedAddress = received.IsAtLoggedAddress,
            FrameBytes = received.FrameBytes,
            Version = received.Version,
            LatestFormat = received.LatestFormat,
            TraceParent = ReadTrace(received.TraceParent),
        };
    }

    public static ClientRequest Read(Proto.ClientRequest request)
    {
        ClientRequest result = request switch
        {
            { Propose: { } entry } => new ProposeRequest(Read(entry))
            {
                TraceParent = ReadTrace(request.TraceParent),
                RetriedIn = Term(request.RetriedIn),
                IsFromHandler = request.IsFromHandler,
            },
            { Query: { } query } => new QueryRequest(query.Query is null ? null : Read(query.Query), Read(Present(query.Consistency)))
            {
                Waited = Time(query.Waited),
            },
            { Transfer: { } transfer } => new TransferRequest(transfer.Target is null ? null : Server(transfer.Target)),
            { ChangeMembers: { } change } => new ChangeMembersRequest([.. change.Changes.Select(Read)], Time(change.ProbeTime)),
            { Status: { } status } => Read(status),
            { HasTakeSnapshot: true } => new TakeSnapshotRequest(Index(request.TakeSnapshot)),
            { ReadLog: { } read } => new ReadLogRequest(Index(read.From), Index(read.To)) { Entity = read.Entity },
            { FormCluster: { } form } => new FormClusterRequest([.. form.Absent.Select(Server)]),
            { HasSaltOf: true } => new SaltRequest(request.SaltOf),
            _ => throw Unknown("A request"),
        };
        return result with
        {
            Id = request.Id,
            MaxAnswerBytes = request.MaxAnswerBytes,
            Token = request.Token,
            TimeLeft = Time(request.TimeLeft),
            Timeout = Time(request.Timeout),
            GivesUpEarlyBy = Time(request.GivesUpEarlyBy),
            IsUrgent = request.IsUrgent,
            SendsReceipts = request.SendsReceipts,
        };
    }

    public static Answer Read(Proto.Answer answer)
    {
        Answer read = answer switch
        {
            { Result: { } result } => new ResultAnswer(
                answer.Id, Index(result.Index), ReadResult(result.Payload), result.SessionId == 0 ? null : Session(result.SessionId)),
            { NoResult: { } none } => new NoResultAnswer(answer.Id, Index(none.Index), none.Why, none.TimedOut),
            { HasWaiting: true } => new WaitingAnswer(answer.Id, Time(answer.Waiting)),
            { HasLost: true } => new LostAnswer(answer.Id),
            { Failure: { } failure } => Read(failure, answer.Id),
            _ => throw Unknown("An answer"),
        };
        return answer.QueueDelay == 0 ? read : read with { QueueDelay = Time(answer.QueueDelay) };
    }

    private static partial AppendEntriesReply Read(Proto.AppendEntriesReply message, ServerId from, ServerId to, Term term);
    private static partial PreVote Read(Proto.PreVote message, ServerId from, ServerId to, Term term);
    private static partial PreVoteReply Read(Proto.PreVoteReply message, ServerId from, ServerId to, Term term);
    private static partial RequestVote Read(Proto.RequestVote message, ServerId from, ServerId to, Term term);
    private static partial RequestVoteReply Read(Proto.RequestVoteReply message, ServerId from, ServerId to, Term term);
    private static partial InstallSnapshot Read(Proto.InstallSnapshot message, ServerId from, ServerId to, Term term);
    private static partial InstallSnapshotReply Read(Proto.InstallSnapshotReply message, ServerId from, ServerId to, Term term);
    private static partial ReadIndexRequest Read(Proto.ReadIndexRequest message, ServerId from, ServerId to, Term term);
    private static partial ReadIndexReply Read(Proto.ReadIndexReply message, ServerId from, ServerId to, Term term);
    private static partial JoinRequest Read(Proto.JoinRequest message, ServerId from, ServerId to, Term term);
    private static partial JoinReply Read(Proto.JoinReply message, ServerId from, ServerId to, Term term);
    private static partial StartAcknowledged Read(Proto.StartAcknowledged message, ServerId from, ServerId to, Term term, Promise promised);
    private static partial StateReport Read(Proto.StateReport report, ServerId from, ServerId to);
    private static partial CommandsLost Read(Proto.CommandsLost lost);
    private static partial DigestEntry Read(Proto.Digest digest);

    [MapperIgnoreTarget(nameof(Answer.QueueDelay))]
    private static partial FailureAnswer Read(Proto.FailureAnswer answer, long id);
    [MapperIgnoreTarget(nameof(Rejection.Explanation))]
    private static partial Rejection ReadRejection(Proto.Failure failure);
    private static partial UnknownOutcome ReadUnknownOutcome(Proto.Failure failure);
    private static partial SessionCommand Read(Proto.SessionCommand command);
    private static partial Forwarding Read(Proto.Forwarding route);

    [MapProperty(nameof(command.Defaults), nameof(Command.Defaults), Use = nameof(ReadDefaults))]
    private static partial Command Read(Proto.Payload command);

    [MapperIgnoreSource(nameof(result.Defaults))]
    private static partial Payload? ReadResult(Proto.Payload? result);

    [MapperIgnoreSource(nameof(message.Entries))]
    [MapperIgnoreSource(nameof(message.Part))]
    private static partial AppendEntries Read(
        Proto.AppendEntries message, ServerId from, ServerId to, Term term, LogEntry[] entries, EntryPart? part);

    [MapProperty(nameof(snapshot.Checksum), nameof(SnapshotMetadata.Checksum), Use = nameof(ReadChecksum))]
    private static partial SnapshotMetadata Read(Proto.Snapshot snapshot);

    [MapperRequiredMapping(RequiredMappingStrategy.Source)]
    private static partial GetStatus Read(Proto.GetStatus request);

    /// <summary>Reads a traceparent. A malformed one is ignored, because tracing must not fail a request.</summary>
    [UserMapping(Default = false)]
    private static string? ReadTrace(string traceParent) => traceParent.Length == RaftTracing.TraceParentLength ? traceParent : null;

    [UserMapping(Ignore = true)]
    private static EntryPart? PartOf(Proto.AppendEntries message)
    {
        if (message.Part is not { } received)
        {
            return null;
        }

        var part = new EntryPart(Read([Present(received.Entry)], message.PrevLogIndex + 1)[0], received.Offset, received.TotalBytes);
        var fits = part.Offset >= 0 && part.Data.Length > 0 && (long)part.Offset + part.Data.Length <= part.TotalBytes;
        return fits && message.Entries.Count == 0 ? part : throw new SerializationException("A part does not fit into its entry.");
    }

    private static LogEntry[] Read(IList<Proto.Entry> entries, long firstIndex) =>
        [.. entries.Select((entry, position) => Read(entry, Index(firstIndex + position)))];

    [UserMapping(Default = false)]
    private static string? ReadDefaults(string defaults) => defaults.Length == 0 ? null : defaults;

    private static EntryPayload Read(Proto.Entry entry) => entry switch
    {
        { SessionCommand: { } command } => Read(command),
        { Command: { } command } => Read(command),
        { HasNoOp: true } => new NoOp
        {
            LeaderBuildId = Number(entry.LeaderBuildId),
            LeaderMark = Number(entry.LeaderMark),
            Defaults = ReadDefaults(entry.LeaderDefaults),
        },
        { Configuration: { } configuration } => new ConfigurationChange(Read(configuration)),
        { OpenSession: { } open } => new OpenSession(Time(open.Timeout), Session(open.Id)),
        { HasCloseSession: true } => new CloseSession(Session(entry.CloseSession)),
        { PartTime: { Part: (int)TimedPart.Sessions or (int)TimedPart.StateMachine } time } when time.Idle <= time.Elapsed =>
            new TimeEntry((TimedPart)time.Part, Time(time.Elapsed)) { Idle = Time(time.Idle) },
        { HasFireTimer: true } => FireTimer.Instance,
        { ExpireEvents: { } expiry } => new ExpireEvents(Utc(expiry.PublishedUpTo), Number(expiry.UpTo)),
        { HasHold: true } => new HoldChange(entry.Hold),
        { HandlerChange: { } change } when Enum.IsDefined((HandlerAction)change.Action) =>
            new HandlerChange(change.Handler, (HandlerAction)change.Action, Number(change.Position)),
        { FailCommand: { } failed } => new SkipEntry(Index(failed.Index)) { Error = failed.Error },
        { CommandsLost: { } lost } => Read(lost),
        { HasCompareStates: true } => CompareStates.Instance,
        { Digest: { } digest } => Read(digest),
        { HasResync: true } => Resync.Instance,
        { HasSkipEntry: true } => new SkipEntry(Index(entry.SkipEntry)) { Covers = entry.HasSkipCovers ? entry.SkipCovers : null },
        { HasActivateVersion: true } => new ActivateVersion((int)Number(entry.ActivateVersion)),
        _ => throw Unknown("An entry"),
    };

    private static DigestPosition Read(Proto.DigestPosition? digest) =>
        digest is null ? default : new DigestPosition(Index(digest.Compared), Index(digest.At));

    private static Consistency Read(Proto.Consistency consistency) => (ReadConsistency)consistency.Kind switch
    {
        ReadConsistency.Linearizable => Consistency.Linearizable,
        ReadConsistency.LinearizableLocal => Consistency.LinearizableLocal,
        ReadConsistency.Local => Consistency.Local,
        ReadConsistency.Stale => Consistency.Stale(Time(consistency.MaxAge)),
        ReadConsistency.AtIndex => Consistency.AtIndex(Index(consistency.Index)),
        _ => throw Unknown("A query's consistency"),
    };

    private static MemberChange Read(Proto.MemberChange change) => change switch
    {
        { Add: { } add } => new AddMember(Server(change.Id), add.Address, Number(add.Incarnation), add.AsLearner),
        { HasPromote: true } => new PromoteMember(Server(change.Id)),
        { HasRemove: true } => new RemoveMember(Server(change.Id)),
        { HasMoveTo: true } => new UpdateMember(Server(change.Id), change.MoveTo),
        _ => throw Unknown("A membership change"),
    };

    private static RequestFailure Read(Proto.Failure failure) =>
        failure.IsIndeterminate ? ReadUnknownOutcome(failure) : ReadRejection(failure);

    /// <summary>
    /// Reads a timer's period. A period may be as long as <see cref="TimeSpan.MaxValue"/>, because adding it to a time stops at the year
    /// 9999.
    /// </summary>
    [UserMapping(Ignore = true)]
    private static TimeSpan Period(long ticks) => ticks > MaxNumber ? TimeSpan.FromTicks(ticks) : Time(ticks);

    private static ReadOnlyMemory<byte> Read(ByteString data) => data.Memory;

    private static string ReadChecksum(ByteString checksum) => checksum.Length == FileChecksum.SizeBytes
        ? Convert.ToHexStringLower(checksum.Span)
        : throw new SerializationException($"A snapshot's checksum has {checksum.Length} bytes instead of {FileChecksum.SizeBytes}.");

    private static SerializationException Unknown(string what) => new($"{what} has unknown content: a newer version wrote it.");
}
