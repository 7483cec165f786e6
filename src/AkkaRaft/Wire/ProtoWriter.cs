using System.Runtime.Serialization;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Messages;
using Google.Protobuf;
using Riok.Mapperly.Abstractions;

namespace AkkaRaft.Wire;

/// <summary>Converts messages to Protobuf. Mapperly generates the partial methods, and fails the build if a field is missing.</summary>
[Mapper(RequiredMappingStrategy = RequiredMappingStrategy.Target)]
internal static partial class ProtoWriter
{
    public static partial Proto.ClientMessage Write(ClientMessage message);
    public static partial Proto.MessagePart Write(MessagePart part);
    public static partial Proto.PartReceipt Write(PartReceipt receipt);
    public static partial Proto.StatusAnswer Write(StatusAnswer answer);

    [MapperIgnoreTarget(nameof(Proto.Status.CorrelationId))]
    public static partial Proto.Status Write(RaftStatus status);
    public static partial Proto.StateMachineList Write(StateMachineList list);
    public static partial Proto.ReadEvents Write(ReadEvents query);
    public static partial Proto.BackupTaken Write(BackupTaken taken);
    public static partial Proto.BackupPart Write(BackupPart part);
    public static partial Proto.BackupQuery Write(ReadBackup read);
    public static partial Proto.AskMessage Write(AskMessage message);
    public static partial Proto.AskFailed Write(Raft.Rejected reply);

    [MapperIgnoreTarget(nameof(Proto.AskFailed.Detail))]
    public static partial Proto.AskFailed Write(Raft.Indeterminate reply);
    public static partial Proto.QueryFailed Write(Raft.QueryFailed reply);

    [MapProperty(nameof(configuration.Format), nameof(Proto.Configuration.Format), Use = nameof(WriteFormat))]
    public static partial Proto.Configuration Write(ClusterConfiguration configuration);
    public static partial Proto.JournalOwner Write(JournalOwner owner, uint format);
    public static partial Proto.Bootstrapped Write(Bootstrapped record, uint format);
    public static partial Proto.SnapshotRecorded Write(SnapshotRecorded record, uint format);

    public static Proto.EntriesAppended Write(EntriesAppended record, uint format) =>
        new() { Format = format, FirstIndex = record.Entries[0].Index.Value, Entries = { record.Entries.Select(Write) } };

    /// <summary>Leaves out the base format, so that the bytes are those of a build that knows no other.</summary>
    [UserMapping(Default = false)]
    public static int WriteFormat(int format) => format == ClusterFormat.Base ? 0 : format;

    public static Proto.StateReport Write(ReportMessage message) => Write(message.Report, message.Route, message.Token.Reveal());

    [UserMapping(Default = true)]
    public static Proto.Answers Write(Answers answers)
    {
        var written = ContentOf(answers);
        if (answers.SharesResults)
        {
            SharedResults.RemoveRepeats(answers, written);
        }

        return written;
    }

    public static Proto.Relayed Write(Relayed relayed)
    {
        Proto.Relayed written = relayed.Message switch
        {
            ClientMessage requests => new() { Requests = Write(requests) },
            ServerRequest request => new() { ServerRequest = Write(request) },
            Answers answers => new() { Answers = Write(answers) },
            StatusAnswer status => new() { Status = Write(status) },
            var other => throw new SerializationException($"{other.GetType()} cannot be relayed."),
        };
        written.Server = relayed.Server;
        written.Caller = relayed.Caller;
        written.CallerName = relayed.CallerName;
        written.Link = relayed.Link;
        return written;
    }

    public static Proto.Status Write(Raft.StatusReply reply)
    {
        var status = Write(reply.Status);
        status.CorrelationId = reply.CorrelationId;
        return status;
    }

    public static Proto.Answer Write(Answer answer, long? correlationId)
    {
        var written = Write(answer);
        written.CorrelationId = correlationId;
        return written;
    }

    public static Proto.EventPage Write(EventPage page) => new()
    {
        Events = { page.Events.Select(Write) },
        Oldest = page.Oldest,
        Last = page.Last,
        ReadUpTo = page.ReadUpTo,
        History = page.History,
    };

    public static Proto.StoredEvent Write(StoredEvent stored) => new()
    {
        Position = stored.Position,
        Index = stored.Index.Value,
        Time = stored.Time.Ticks,
        History = stored.History,
        Payload = ContentOf(stored.Payload),
    };

    public static Proto.SnapshotTimer Write(ReplicatedTimer timer) => new()
    {
        Name = timer.Name,
        Command = ContentOf(timer.Command),
        Due = timer.Due.Ticks,
        Period = timer.Period.Ticks,
        Backoff = timer.Backoff.Ticks,
    };


    public static Proto.TermAndVote Write(TermAndVote record, uint format)
    {
        var result = new Proto.TermAndVote { Format = format, CurrentTerm = record.CurrentTerm.Value, History = record.History };
        if (record.VotedFor is { } candidate)
        {
            result.VotedFor = candidate.Value;
        }

        return result;
    }

    public static Proto.PeerMessage Write(PeerMessage sent)
    {
        Proto.PeerMessage result = sent.Message switch
        {
            AppendEntries message => new() { AppendEntries = Write(message) },
            AppendEntriesReply message => new() { AppendEntriesReply = Write(message) },
            PreVote message => new() { PreVote = Write(message) },
            PreVoteReply message => new() { PreVoteReply = Write(message) },
            RequestVote message => new() { RequestVote = Write(message) },
            RequestVoteReply message => new() { RequestVoteReply = Write(message) },
            InstallSnapshot message => new() { InstallSnapshot = Write(message) },
            InstallSnapshotReply message => new() { InstallSnapshotReply = Write(message) },
            ReadIndexRequest message => new() { ReadIndexRequest = Write(message) },
            ReadIndexReply message => new() { ReadIndexReply = Write(message) },
            StartAcknowledged message => new() { StartAcknowledged = Write(message) },
            JoinRequest message => new() { JoinRequest = Write(message) },
            JoinReply message => new() { JoinReply = Write(message) },
            TimeoutNow => new() { TimeoutNow = new() },
            StartAnnounced message => new() { StartAnnounced = new() { Round = message.Round } },
            _ => throw NoSchema(sent.Message),
        };
        result.From = sent.Message.From.Value;
        result.To = sent.Message.To.Value;
        result.Term = sent.Message.Term.Value;
        result.ClusterId = sent.ClusterId;
        result.History = sent.History;
        result.Incarnation = sent.Incarnation;
        result.Start = sent.Start;
        result.Version = sent.Version;
        result.LatestFormat = sent.LatestFormat;
        result.IsUnheard = sent.IsUnheard;
        result.IsAtLoggedAddress = sent.IsAtLoggedAddress;
        result.FrameBytes = sent.FrameBytes;
        result.TraceParent = sent.TraceParent ?? "";
        return result;
    }

    public static Proto.ClientRequest Write(ClientRequest request)
    {
        Proto.ClientRequest result = request switch
        {
            ProposeRequest proposal => new()
            {
                Propose = Write(proposal.Entry),
                TraceParent = proposal.TraceParent ?? "",
                RetriedIn = proposal.RetriedIn.Value,
                IsFromHandler = proposal.IsFromHandler,
            },
            QueryRequest query => new() { Query = ContentOf(query) },
            TransferRequest transfer => new() { Transfer = new() { Target = transfer.Target?.Value } },
            ChangeMembersRequest change => new() { ChangeMembers = ContentOf(change) },
            GetStatus status => new() { Status = ContentOf(status) },
            TakeSnapshotRequest take => new() { TakeSnapshot = take.Covering.Value },
            ReadLogRequest read => new() { ReadLog = new() { From = read.From.Value, To = read.To.Value, Entity = read.Entity } },
            FormClusterRequest form => new() { FormCluster = new() { Absent = { form.Absent.Select(member => member.Value) } } },
            SaltRequest salt => new() { SaltOf = salt.User },
            _ => throw NoSchema(request),
        };
        result.Id = request.Id;
        result.MaxAnswerBytes = request.MaxAnswerBytes;
        result.Token = request.Token.Reveal();
        result.TimeLeft = request.TimeLeft.Ticks;
        result.Timeout = request.Timeout.Ticks;
        result.GivesUpEarlyBy = request.GivesUpEarlyBy.Ticks;
        result.IsUrgent = request.IsUrgent;
        result.SendsReceipts = request.SendsReceipts;
        return result;
    }

    public static Proto.Answer Write(Answer answer)
    {
        Proto.Answer written = answer switch
        {
            ResultAnswer(_, var index, var result, var session) =>
                new() { Result = new() { Index = index.Value, Payload = Write(result), SessionId = session?.Value ?? 0 } },
            NoResultAnswer none => new() { NoResult = ContentOf(none) },
            WaitingAnswer waiting => new() { Waiting = waiting.AtMost.Ticks },
            LostAnswer => new() { Lost = true },
            FailureAnswer failure => new() { Failure = ContentOf(failure) },
            _ => throw NoSchema(answer),
        };
        written.Id = answer.Id;
        written.QueueDelay = answer.QueueDelay.Ticks;
        return written;
    }

    private static partial Proto.StateReport Write(StateReport report, Forwarding route, string token);
    private static partial Proto.AppendEntries Write(AppendEntries message);
    private static partial Proto.EntryPart Write(EntryPart part);
    private static partial Proto.AppendEntriesReply Write(AppendEntriesReply message);
    private static partial Proto.PreVote Write(PreVote message);
    private static partial Proto.PreVoteReply Write(PreVoteReply message);
    private static partial Proto.RequestVote Write(RequestVote message);
    private static partial Proto.RequestVoteReply Write(RequestVoteReply message);
    private static partial Proto.InstallSnapshot Write(InstallSnapshot message);
    private static partial Proto.InstallSnapshotReply Write(InstallSnapshotReply message);
    private static partial Proto.ReadIndexRequest Write(ReadIndexRequest message);
    private static partial Proto.ReadIndexReply Write(ReadIndexReply message);
    private static partial Proto.StartAcknowledged Write(StartAcknowledged message);
    private static partial Proto.JoinRequest Write(JoinRequest message);
    private static partial Proto.JoinReply Write(JoinReply message);

    [MapperIgnoreTarget(nameof(Proto.Payload.Defaults))]
    private static partial Proto.Payload? Write(Payload? result);

    [MapProperty(nameof(command.Defaults), nameof(Proto.Payload.Defaults), Use = nameof(WriteDefaults))]
    private static partial Proto.Payload ContentOf(Command command);
    private static partial Proto.SessionCommand ContentOf(SessionCommand command);
    private static partial Proto.QueryRequest ContentOf(QueryRequest request);
    private static partial Proto.ChangeMembersRequest ContentOf(ChangeMembersRequest request);
    private static partial Proto.GetStatus ContentOf(GetStatus request);
    private static partial Proto.Answers ContentOf(Answers answers);
    private static partial Proto.NoResult ContentOf(NoResultAnswer answer);
    private static partial Proto.FailureAnswer ContentOf(FailureAnswer answer);
    private static partial Proto.CommandsLost ContentOf(CommandsLost lost);
    private static partial Proto.Digest ContentOf(DigestEntry digest);
    private static partial Proto.AddMember ContentOf(AddMember change);

    public static Proto.Entry Write(LogEntry entry)
    {
        var result = Write(entry.Payload);
        result.Term = entry.Term.Value;
        result.Time = entry.Time.Ticks;
        result.LeaderApplied = entry.LeaderApplied.Value;
        return result;
    }

    [UserMapping(Default = false)]
    private static string WriteDefaults(string? defaults) => defaults ?? "";

    private static Proto.Entry Write(EntryPayload payload) => payload switch
    {
        SessionCommand command => new() { SessionCommand = ContentOf(command) },
        Command command => new() { Command = ContentOf(command) },
        NoOp noOp => new()
        {
            NoOp = true,
            LeaderBuildId = noOp.LeaderBuildId,
            LeaderMark = noOp.LeaderMark,
            LeaderDefaults = WriteDefaults(noOp.Defaults),
        },
        ConfigurationChange change => new() { Configuration = Write(change.Configuration) },
        OpenSession open => new() { OpenSession = new() { Timeout = open.Timeout.Ticks, Id = open.Id.Value } },
        CloseSession close => new() { CloseSession = close.SessionId.Value },
        TimeEntry time => new() { PartTime = new() { Part = (int)time.Part, Elapsed = time.Elapsed.Ticks, Idle = time.Idle.Ticks } },
        FireTimer => new() { FireTimer = true },
        ExpireEvents(var time, var position) => new() { ExpireEvents = new() { PublishedUpTo = time.Ticks, UpTo = position } },
        HoldChange change => new() { Hold = change.IsHeld },
        HandlerChange(var name, var action, var position) =>
            new() { HandlerChange = new() { Handler = name, Action = (int)action, Position = position } },
        SkipEntry { Error: { } error } skip => new() { FailCommand = new() { Index = skip.Skipped.Value, Error = error } },
        CommandsLost lost => new() { CommandsLost = ContentOf(lost) },
        CompareStates => new() { CompareStates = true },
        DigestEntry digest => new() { Digest = ContentOf(digest) },
        Resync => new() { Resync = true },
        SkipEntry { Covers: { } kind } skip => new() { SkipEntry = skip.Skipped.Value, SkipCovers = kind },
        SkipEntry skip => new() { SkipEntry = skip.Skipped.Value },
        ActivateVersion activate => new() { ActivateVersion = activate.Version },
        _ => throw NoSchema(payload),
    };

    private static Proto.MemberChange Write(MemberChange change) => change switch
    {
        AddMember add => new() { Id = change.Id.Value, Add = ContentOf(add) },
        PromoteMember => new() { Id = change.Id.Value, Promote = true },
        RemoveMember => new() { Id = change.Id.Value, Remove = true },
        UpdateMember move => new() { Id = change.Id.Value, MoveTo = move.Address },
        _ => throw NoSchema(change),
    };

    private static Proto.Failure Write(RequestFailure failure) => new()
    {
        Term = failure.Term.Value,
        Leader = failure.Leader?.Value,
        Detail = failure.Detail,
        IsIndeterminate = failure is UnknownOutcome,
        Reason = failure is UnknownOutcome unknown ? (int)unknown.Reason : (int)((Rejection)failure).Reason,
    };

    private static Proto.DigestPosition? Write(DigestPosition digest) =>
        digest == default ? null : new() { Compared = digest.Compared.Value, At = digest.At.Value };

    private static long Write(DateTime utc) => utc.Ticks;
    private static long Write(Term term) => term.Value;
    private static long Write(LogIndex index) => index.Value;
    private static long Write(SessionId session) => session.Value;
    private static long Write(TimeSpan time) => time.Ticks;
    private static string Write(ServerId server) => server.Value;
    private static ByteString Write(ReadOnlyMemory<byte> data) => UnsafeByteOperations.UnsafeWrap(data);
    private static ByteString Write(string checksum) => ByteString.CopyFrom(Convert.FromHexString(checksum));

    private static SerializationException NoSchema(object message) => new($"{message.GetType()} has no schema.");
}
