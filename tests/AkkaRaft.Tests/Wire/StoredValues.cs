using Akka.Configuration;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Replicated;
using AkkaRaft.Data;
using AkkaRaft.Messages;
using AkkaRaft.Wire;
using FsCheck;
using FsCheck.Fluent;
using static AkkaRaft.Testing.Extremes;

namespace AkkaRaft.Tests.Wire;

/// <summary>Generates what a server stores. Each field covers the whole range that its source can supply.</summary>
internal static class StoredValues
{
    /// <summary>What a server counts by itself, such as terms and indexes.</summary>
    private static readonly Gen<long> Counts = Between(0, ProtoReader.MaxNumber);

    private static readonly Gen<long> Positive = Between(1, ProtoReader.MaxNumber);
    private static readonly Gen<LogIndex> Indexes = Counts.Select(value => new LogIndex(value));
    private static readonly Gen<Term> Terms = Counts.Select(value => new Term(value));
    private static readonly Gen<TimeSpan> Times = Counts.Select(TimeSpan.FromTicks);
    private static readonly Gen<ServerId> Servers = Text.Select(name => new ServerId(name));

    private static readonly Gen<long> Histories =
        from now in Utc
        from random in AnyLong
        select HistoryStart.NewId(now, random);

    private static readonly Gen<string> Errors =
        AnyText.Select(message => CommandFailedException.ErrorOf(new InvalidOperationException(message)));

    private static readonly Gen<Command> Commands =
        from serializer in AnyInt
        from manifest in Text
        from data in Bytes
        select new Command(serializer, manifest, data);

    private static readonly Gen<ClusterConfiguration> Configurations =
        from voters in Servers.UpTo(3)
        from outgoing in Servers.UpTo(2)
        from others in Servers.UpTo(3)
        let learners = others.Except(voters).ToList()
        let members = voters.Union(learners).ToList()
        from addresses in Text.UpTo(members.Count)
        from incarnations in Positive.UpTo(members.Count)
        from history in Histories
        from isRestored in Flag
        from hasFounders in Flag
        from awaitsMajority in Flag
        select new ClusterConfiguration(
            voters, outgoing, learners, members.Zip(addresses, KeyValuePair.Create), learners.Skip(1),
            members.Zip(incarnations, KeyValuePair.Create))
        {
            History = history,
            IsRestored = isRestored,
            Founders = hasFounders ? [.. members.Order()] : [],
            AwaitsMajority = awaitsMajority,
        };

    public static RaftSettings Settings => RaftSettings.From(ConfigurationFactory.ParseString(
        """
        akka.persistence.journal.inmem.replay-filter.mode = fail
        akka-raft.allow-volatile-journal = on
        akka-raft { cluster-id = restored, server-id = node1, members = [{ id = node1, address = "akka://raft" }] }
        """));

    /// <summary>What a client may ask for, with any value that the types allow.</summary>
    public static Gen<EntryPayload> Requested { get; } = Gen.OneOf(
        Commands.Select(EntryPayload (command) => command),
        from numbers in AnyLong.ArrayOf(3)
        from command in Commands
        select (EntryPayload)new SessionCommand(new SessionId(numbers[0]), numbers[1], numbers[2], command),
        from timeout in AnyLong
        from id in Positive
        select (EntryPayload)new OpenSession(TimeSpan.FromTicks(timeout), new SessionId(id)),
        AnyLong.Select(EntryPayload (id) => new CloseSession(new SessionId(id))),
        from name in Gen.OneOf(AnyText, Gen.Elements("a", new string('z', 64)))
        from action in Gen.Elements(Enum.GetValues<HandlerAction>())
        from position in AnyLong
        select (EntryPayload)new HandlerChange(name, action, position),
        AnyLong.Select(EntryPayload (index) => new SkipEntry(new LogIndex(index))),
        AnyInt.Select(EntryPayload (version) => new ActivateVersion(version)));

    public static Gen<MemberChange> MemberChanges { get; } =
        from id in AnyText.Select(name => new ServerId(name))
        from address in AnyText
        from incarnation in AnyLong
        from asLearner in Flag
        from change in Gen.Elements<MemberChange>(
            new AddMember(id, address, incarnation, asLearner), new UpdateMember(id, address), new PromoteMember(id), new RemoveMember(id))
        select change;

    /// <summary>The requests that a server accepts, and what a leader proposes by itself.</summary>
    public static Gen<EntryPayload> Payloads { get; } = Gen.OneOf(
        Requested.Where(entry => RequestRanges.WhyNotStorable(new ProposeRequest(entry)) is null),
        Gen.Elements<EntryPayload>(NoOp.Instance, FireTimer.Instance, CompareStates.Instance, Resync.Instance),
        Gen.Elements<EntryPayload>(HoldChange.Hold, HoldChange.Release),
        from time in Utc
        from position in Counts
        select (EntryPayload)new ExpireEvents(time, position),
        Counts.Select(EntryPayload (buildId) => new NoOp { LeaderBuildId = buildId, LeaderMark = buildId / 2, Defaults = $"{buildId}" }),
        Configurations.Select(EntryPayload (members) => new ConfigurationChange(members)),
        from times in Times.ArrayOf(2)
        from part in Gen.Elements(TimedPart.Sessions, TimedPart.StateMachine)
        select (EntryPayload)new TimeEntry(part, times.Max()) { Idle = times.Min() },
        from index in Indexes
        from error in Errors
        from flag in Flag
        from payload in Gen.Elements<EntryPayload>(
            new SkipEntry(index) { Error = error },
            new DigestEntry(index, Version: flag ? int.MaxValue : 0, error),
            new SkipEntry(index) { Covers = error },
            new CommandsLost(LogIndex.Zero, index) { IsAccepted = flag })
        select payload);

    public static Gen<EntriesAppended> Appends { get; } =
        from count in Gen.Choose(1, 5)
        from first in Between(1, ProtoReader.MaxNumber - count + 1)
        from payloads in Payloads.ArrayOf(count)
        from term in Terms
        from time in Utc
        from applied in Indexes
        select new EntriesAppended([.. payloads.Select(
            (payload, at) => new LogEntry(new LogIndex(first + at), term, payload) { Time = time, LeaderApplied = applied })]);

    /// <summary>The journal's records, except those with entries.</summary>
    public static Gen<object> OtherRecords { get; } = Gen.OneOf(
        Configurations.Select(object (members) => new Bootstrapped(members)),
        from term in Terms
        from candidate in Servers
        from hasVoted in Flag
        from history in Gen.OneOf(Histories, Gen.Constant(0L))
        select (object)new TermAndVote(term, hasVoted ? candidate : null, history),
        from index in Indexes
        from term in Terms
        from members in Configurations
        from size in Counts
        from digit in Gen.Elements('0', 'f')
        from installed in Flag
        from replacesLast in Flag
        let snapshot = new SnapshotMetadata(index, term, members, size, new string(digit, 32))
        select (object)new SnapshotRecorded(snapshot, installed) { ReplacesLast = replacesLast },
        from cluster in Text
        from server in Servers
        from numbers in Counts.ArrayOf(2)
        from format in AnyInt
        select (object)new JournalOwner(cluster, server) { Incarnation = numbers[0], TrimmedUpTo = numbers[1], StateFormat = format });

    private static Gen<ReplicatedTimer> Timers =>
        from name in Text
        from command in Commands
        from due in Utc
        from period in Between(0, long.MaxValue)
        from backoff in Times
        select new ReplicatedTimer(name, command, due, TimeSpan.FromTicks(period), Number: 0) { Backoff = backoff };

    /// <summary>A position counts from 1, or continues after a restore.</summary>
    private static Gen<long> Positions => Gen.OneOf(Positive, Histories.Select(id => new HistoryStart(id).ContinueAfter(last: 0) + 1));

    private static Gen<StoredEvent> Events =>
        from position in Positions
        from index in Indexes
        from time in Utc
        from history in Histories
        from payload in Commands
        select new StoredEvent(position, index, time, history, payload);

    private static Gen<ContextCapture> Contexts =>
        from now in Utc
        from timers in Timers.UpTo(3)
        from events in Events.UpTo(3)
        from next in Positions.Where(position => position > 1)
        from discarded in Counts
        from hash in AnyLong
        from names in Text.UpTo(2)
        from positions in Counts.ArrayOf(names.Length)
        from hasEvents in Flag
        from isHeld in Flag
        let log = new EventsCapture(next, discarded, (ulong)hash, events, [.. names.Distinct().Zip(positions, KeyValuePair.Create)])
        select new ContextCapture(
            now, [.. timers.Select((timer, at) => timer with { Number = at + 1 })], hasEvents ? log : EventsCapture.Empty)
        {
            IsHeld = isHeld,
        };

    public static Gen<SnapshotHeader> Headers =>
        from cluster in Text
        from index in Indexes
        from term in Terms
        from members in Configurations
        from rules in Between(1, int.MaxValue)
        from name in Text
        from isRestored in Flag
        from time in Times
        from decided in Indexes
        from buildId in Counts
        from skipped in Gen.Frequency((20, Indexes.UpTo(3)), (1, Indexes.Select(one => Enumerable.Repeat(one, 20_000).ToArray())))
        from context in Contexts
        select new SnapshotHeader(cluster, index, term, members)
        {
            StateMachineVersion = (int)rules,
            StateMachine = name,
            IsRestored = isRestored,
            StateMachineTime = time,
            Skipped = skipped,
            LastDecided = decided,
            LastFailedTimer = index,
            Leader = new NoOp { LeaderBuildId = buildId, LeaderMark = buildId / 2 },
            Defaults = buildId % 2 == 0 ? null : $"{buildId}",
            Context = context,
        };

    private static Gen<Answer> Answers =>
        from index in Indexes
        from result in Commands
        from error in Errors
        from answer in Gen.Elements<Answer>(
            new ResultAnswer(0, index, null),
            new ResultAnswer(0, index, new Payload(result.SerializerId, result.Manifest, result.Data)),
            new NoResultAnswer(0, index, error),
            new FailureAnswer(0, new Rejection(Term.Zero, null, RejectionReason.CommandFailed) { Detail = error }, null, []))
        select answer;

    private static Gen<SessionCapture<Answer>> Session =>
        from id in Positive
        from times in Times.ArrayOf(2)
        from isIdle in Flag
        from acknowledged in Counts
        from sequences in Positive.UpTo(3)
        from answers in Answers.ArrayOf(sequences.Length)
        select new SessionCapture<Answer>(
            new SessionId(id), times[0], isIdle ? times[1] : null, acknowledged, sequences.Distinct().Zip(answers).ToDictionary());

    public static Gen<SessionsCapture<Answer>> Sessions =>
        from time in Times
        from sessions in Session.UpTo(3)
        select new SessionsCapture<Answer>(time, sessions);
}
