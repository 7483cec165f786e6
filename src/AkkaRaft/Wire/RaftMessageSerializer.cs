using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Serialization;
using Google.Protobuf;

namespace AkkaRaft.Wire;

/// <summary>Serializes AkkaRaft's messages and journal records with Protobuf. It accepts only a fixed list of manifests.</summary>
public sealed class RaftMessageSerializer : SerializerWithStringManifest
{
    /// <summary>The serializer's identifier, which is part of each message and of each record in a journal.</summary>
    public const int Id = 120;

    private static readonly Format[] InternalFormats =
    [
        Peer<AppendEntries, Proto.AppendEntries>("ae", PeerMessageReader.Read),
        Peer<AppendEntriesReply, Proto.AppendEntriesReply>("aer", PeerMessageReader.Read),
        Peer<PreVote, Proto.PreVote>("pv", PeerMessageReader.Read),
        Peer<PreVoteReply, Proto.PreVoteReply>("pvr", PeerMessageReader.Read),
        Peer<RequestVote, Proto.RequestVote>("rv", PeerMessageReader.Read),
        Peer<RequestVoteReply, Proto.RequestVoteReply>("rvr", PeerMessageReader.Read),
        Peer<InstallSnapshot, Proto.InstallSnapshot>("is", PeerMessageReader.Read),
        Peer<InstallSnapshotReply, Proto.InstallSnapshotReply>("isr", PeerMessageReader.Read),
        Peer<TimeoutNow, Proto.TimeoutNow>("tn", PeerMessageReader.Read),
        Peer<ReadIndexRequest, Proto.ReadIndexRequest>("ri", PeerMessageReader.Read),
        Peer<ReadIndexReply, Proto.ReadIndexReply>("rir", PeerMessageReader.Read),
        Peer<StartAnnounced, Proto.StartAnnounced>("san", PeerMessageReader.Read),
        Peer<StartAcknowledged, Proto.StartAcknowledged>("sac", PeerMessageReader.Read),
        Peer<JoinRequest, Proto.JoinRequest>("jr", PeerMessageReader.Read),
        Peer<JoinReply, Proto.JoinReply>("jrr", PeerMessageReader.Read),
        Stored<EntriesAppended, Proto.EntriesAppended>("je", JournalSchema.Write, JournalSchema.Read),
        Stored<TermAndVote, Proto.TermAndVote>("jt", JournalSchema.Write, JournalSchema.Read),
        Stored<Bootstrapped, Proto.Bootstrapped>("jb", JournalSchema.Write, JournalSchema.Read),
        Stored<SnapshotRecorded, Proto.SnapshotRecorded>("js", JournalSchema.Write, JournalSchema.Read),
        Stored<JournalOwner, Proto.JournalOwner>("jo", JournalSchema.Write, JournalSchema.Read),
        Plain<ProposeRequests, Proto.ClientRequests>("cp", RequestSchema.Write, RequestSchema.ReadProposals),
        Plain<QueryRequests, Proto.ClientRequests>("cq", RequestSchema.Write, RequestSchema.ReadQueries),
        Plain<TransferRequest, Proto.TransferRequest>("ct", RequestSchema.Write, RequestSchema.Read),
        Plain<ChangeMembersRequest, Proto.ChangeMembersRequest>("cm", RequestSchema.Write, RequestSchema.Read),
        Plain<DecideRequest, Proto.DecideRequest>("cd", RequestSchema.Write, RequestSchema.Read),
        Plain<StateReport, Proto.StateReport>("sr", MemberSchema.Write, MemberSchema.Read),
        Plain<Answers, Proto.Answers>("ca", AnswerSchema.Write, AnswerSchema.Read),
        Plain<GetStatus, Proto.GetStatus>("cs", StatusSchema.Write, StatusSchema.Read),
        Plain<StatusAnswer, Proto.StatusAnswer>("csa", StatusSchema.Write, StatusSchema.Read),
        Plain<MemberProbe, Proto.MemberProbe>("mp", MemberSchema.Write, MemberSchema.Read),
        Plain<MemberProbeAnswer, Proto.MemberProbeAnswer>("mpa", MemberSchema.Write, MemberSchema.Read),
        Plain<TakeBackup, Proto.BackupQuery>("bt", BackupSchema.Write, BackupSchema.ReadTake),
        Plain<BackupTaken, Proto.BackupTaken>("bta", BackupSchema.Write, BackupSchema.Read),
        Plain<ReadBackup, Proto.BackupQuery>("br", BackupSchema.Write, BackupSchema.ReadRead),
        Plain<BackupPart, Proto.BackupPart>("bra", BackupSchema.Write, BackupSchema.Read),
        Plain<DropBackup, Proto.BackupQuery>("bd", BackupSchema.Write, BackupSchema.ReadDrop),
    ];

    private readonly Dictionary<Type, Format> _byType;
    private readonly Dictionary<string, Format> _byManifest;

    /// <summary>Called by Akka.</summary>
    public RaftMessageSerializer(ExtendedActorSystem system)
        : base(system)
    {
        // Lazy, because the system's other serializers do not exist yet.
        var schema = new Lazy<PublicSchema>(() => PublicSchemaOf(system));
        Format[] formats =
        [
            .. InternalFormats,
            Ask<Raft.Propose>("up", PublicRequestKind.Propose),
            Ask<Raft.Query>("uq", PublicRequestKind.Query),
            Ask<Raft.Status>("us", PublicRequestKind.Status),
            Plain<Raft.Committed, Proto.PublicResult>("uc", reply => schema.Value.Write(reply), read => schema.Value.ReadCommitted(read)),
            Plain<Raft.Answered, Proto.PublicResult>("ua", reply => schema.Value.Write(reply), read => schema.Value.ReadAnswered(read)),
            Plain<Raft.Rejected, Proto.PublicFailure>("ur", PublicSchema.Write, PublicSchema.ReadRejected),
            Plain<Raft.Indeterminate, Proto.PublicFailure>("ui", PublicSchema.Write, PublicSchema.ReadIndeterminate),
            Plain<Raft.QueryFailed, Proto.PublicFailure>("uf", PublicSchema.Write, PublicSchema.ReadQueryFailed),
            Plain<Raft.StatusReply, Proto.StatusAnswer>("usr", PublicSchema.Write, PublicSchema.ReadStatus),
        ];
        (_byType, _byManifest) = (formats.ToDictionary(format => format.Type), formats.ToDictionary(format => format.Manifest));

        Format Ask<T>(string manifest, PublicRequestKind kind) =>
            Plain<object, Proto.PublicRequest>(manifest, ask => schema.Value.WriteRequest(ask), read => PublicSchema.Read(kind, read))
                with { Type = typeof(T) };
    }

    /// <inheritdoc />
    public override int Identifier => Id;

    /// <inheritdoc />
    public override string Manifest(object o) => FormatOf(o).Manifest;

    /// <inheritdoc />
    public override byte[] ToBinary(object obj) => FormatOf(obj).Write(obj);

    /// <inheritdoc />
    /// <exception cref="SerializationException">The manifest is unknown, the bytes are invalid, or a newer version wrote them.</exception>
    public override object FromBinary(byte[] bytes, string manifest) =>
        Read(bytes, manifest, manifest is not null && _byManifest.TryGetValue(manifest, out var format) ? format : null);

    internal static object Read(byte[] bytes, string manifest) =>
        Read(bytes, manifest, Array.Find(InternalFormats, format => format.Manifest == manifest));

    private static object Read(byte[] bytes, string? manifest, Format? format)
    {
        try
        {
            return format?.Read(bytes) ?? throw new SerializationException(
                $"'{manifest}' is not an AkkaRaft manifest (serializer {Id}): a newer version may have written the message.");
        }
        catch (InvalidProtocolBufferException cause)
        {
            throw new SerializationException($"The bytes are not a valid AkkaRaft message with the manifest '{manifest}'.", cause);
        }
    }

    private static Format Plain<T, TProto>(string manifest, Func<T, IMessage> write, Func<TProto, object> read)
        where TProto : IMessage, new() =>
        new(manifest, typeof(T), message => write((T)message).ToByteArray(), bytes => read(Parse<TProto>(bytes)));

    private static Format Peer<T, TProto>(string manifest, Func<TProto, object> read)
        where TProto : IMessage, new() => Plain<PeerMessage, TProto>(manifest, PeerMessageWriter.Write, read) with { Type = typeof(T) };

    private static Format Stored<T, TProto>(string manifest, Func<T, IMessage> write, Func<TProto, object> read)
        where TProto : IMessage, new() => new(
            manifest, typeof(T), record => JournalRecord.Seal(write((T)record)),
            bytes => read(Parse<TProto>(JournalRecord.Open(bytes, manifest))));

    private static TProto Parse<TProto>(ReadOnlySpan<byte> bytes)
        where TProto : IMessage, new()
    {
        var message = new TProto();
        message.MergeFrom(bytes);
        return message;
    }

    private static PublicSchema PublicSchemaOf(ExtendedActorSystem system)
    {
        var reader = new SettingsReader(system.Settings.Config.WithFallback(Raft.DefaultConfig));
        var codec = new PayloadCodec(system, reader.Switch("akka-raft.allow-json-payloads"));
        var maxAnswerBytes = SettingsChecks.FrameBytes(reader) - SettingsChecks.EnvelopeBytes;
        var encoder = new PublicRequestEncoder(codec, SettingsChecks.CommandBytes(reader), maxAnswerBytes);
        return new PublicSchema(encoder, codec, maxAnswerBytes);
    }

    private Format FormatOf(object message)
    {
        var type = message switch
        {
            PeerMessage envelope => envelope.Message.GetType(),
            RaftMessage => null, // It needs its envelope.
            PublicRequest { Kind: PublicRequestKind.Propose } => typeof(Raft.Propose),
            PublicRequest { Kind: PublicRequestKind.Query } => typeof(Raft.Query),
            PublicRequest => typeof(Raft.Status),
            _ => message.GetType(),
        };
        return type is not null && _byType.TryGetValue(type, out var format)
            ? format
            : throw new SerializationException($"{message.GetType()} is not an AkkaRaft message and cannot be written by serializer {Id}.");
    }

    private sealed record Format(string Manifest, Type Type, Func<object, byte[]> Write, Func<byte[], object> Read);
}

/// <summary>Marks what <see cref="RaftMessageSerializer"/> writes, so that one binding covers it.</summary>
internal interface IRaftWireMessage;
