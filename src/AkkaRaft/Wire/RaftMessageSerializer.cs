using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Serialization;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Messages;
using Google.Protobuf;

namespace AkkaRaft.Wire;

/// <summary>Serializes AkkaRaft's messages and journal records with Protobuf. It accepts only a fixed list of manifests.</summary>
internal sealed class RaftMessageSerializer : SerializerWithStringManifest, IExactSerializer
{
    /// <summary>The serializer's identifier, which is part of each message and of each record in a journal.</summary>
    public const int Id = 120;

    internal const string ReadEventsManifest = "e";

    internal const string ListManifest = "l";

    internal const string ClientMessageManifest = "c";

    internal const string ServerRequestManifest = "s";
    internal const string ReadBackupManifest = "br";
    internal const string RelayedManifest = "y";
    internal const string PeerManifest = "p";

    private const string EntriesManifest = "je";

    /// <summary>The manifests of the messages that begin a request. Reading one of them runs no other serializer.</summary>
    internal static readonly IReadOnlySet<string> RequestManifests =
        new HashSet<string> { ClientMessageManifest, ServerRequestManifest, "u", "um", "g", "bt", ListManifest };

    /// <summary>The manifests with which an operator downloads a region's backup.</summary>
    internal static readonly IReadOnlySet<string> DownloadManifests = new HashSet<string> { ReadBackupManifest, "bd" };

    private static readonly Format[] InternalFormats =
    [
        Plain<PeerMessage, Proto.PeerMessage>(PeerManifest, ProtoWriter.Write, ProtoReader.Read),
        Plain<ClientMessage, Proto.ClientMessage>(ClientMessageManifest, ProtoWriter.Write, ProtoReader.Read),
        Plain<Answers, Proto.Answers>("a", ProtoWriter.Write, ProtoReader.Read),
        Plain<ServerRequest, Proto.ClientRequest>(ServerRequestManifest, ProtoWriter.Write, ProtoReader.Read),
        Plain<StatusAnswer, Proto.StatusAnswer>("sa", ProtoWriter.Write, ProtoReader.Read),
        Plain<Relayed, Proto.Relayed>(RelayedManifest, ProtoWriter.Write, ProtoReader.Read),
        Plain<MessagePart, Proto.MessagePart>("m", ProtoWriter.Write, ProtoReader.Read),
        Plain<PartReceipt, Proto.PartReceipt>("mr", ProtoWriter.Write, ProtoReader.Read),
        Plain<ReportMessage, Proto.StateReport>("r", ProtoWriter.Write, ProtoReader.Read),
        Plain<ListStateMachines, Proto.ListStateMachines>(ListManifest, _ => new(), _ => new ListStateMachines()),
        Plain<StateMachineList, Proto.StateMachineList>("la", ProtoWriter.Write, ProtoReader.Read),
        Plain<RegionRequest, Proto.RegionRequest>("g", RegionFormat.Write, RegionFormat.Read),
        Plain<RegionAnswer, Proto.RegionAnswer>("ga", RegionFormat.Write, RegionFormat.Read),
        Plain<Raft.Rejected, Proto.AskFailed>("ur", ProtoWriter.Write, ProtoReader.ReadRejected),
        Plain<Raft.Indeterminate, Proto.AskFailed>("ui", ProtoWriter.Write, ProtoReader.ReadIndeterminate),
        Plain<Raft.QueryFailed, Proto.QueryFailed>("uf", ProtoWriter.Write, ProtoReader.Read),
        Plain<ReadEvents, Proto.ReadEvents>(ReadEventsManifest, ProtoWriter.Write, ProtoReader.Read),
        Plain<EventPage, Proto.EventPage>("ea", ProtoWriter.Write, ProtoReader.Read),
        Plain<BackupTaken, Proto.BackupTaken>("bta", ProtoWriter.Write, ProtoReader.Read),
        Plain<BackupPart, Proto.BackupPart>("bra", ProtoWriter.Write, ProtoReader.Read),
        Plain<TakeBackup, Proto.BackupQuery>("bt", take => new() { Token = take.Token }, take => new TakeBackup(take.Token)),
        Plain<DropBackup, Proto.BackupQuery>("bd", drop => new() { Token = drop.Token }, drop => new DropBackup(drop.Token)),
        Plain<ReadBackup, Proto.BackupQuery>(ReadBackupManifest, ProtoWriter.Write, read =>
            new ReadBackup(read.Token, ProtoReader.Number(read.Offset), (int)ProtoReader.Number(read.Length))),
        Plain<Raft.StatusReply, Proto.Status>("us", ProtoWriter.Write, ProtoReader.ReadStatusReply),
        Stored<EntriesAppended, Proto.EntriesAppended>(EntriesManifest, ProtoWriter.Write, ProtoReader.Read, record => record.Format),
        Stored<TermAndVote, Proto.TermAndVote>("jt", ProtoWriter.Write, ProtoReader.Read, record => record.Format),
        Stored<Bootstrapped, Proto.Bootstrapped>("jb", ProtoWriter.Write, ProtoReader.Read, record => record.Format),
        Stored<SnapshotRecorded, Proto.SnapshotRecorded>("js", ProtoWriter.Write, ProtoReader.Read, record => record.Format),
        Stored<JournalOwner, Proto.JournalOwner>("jo", ProtoWriter.Write, ProtoReader.Read, record => record.Format),
    ];

    private readonly Dictionary<Type, Format> _byType;
    private readonly Dictionary<string, Format> _byManifest;

    /// <summary>Creates the serializer. Akka calls this constructor.</summary>
    public RaftMessageSerializer(ExtendedActorSystem system)
        : base(system)
    {
        // Every system that can read our replies passes here first, however it was configured.
        AskPaths.MakeUnique(system);

        Format[] formats =
        [
            .. InternalFormats,
            Plain<Raft.Request, Proto.AskMessage>("u", WriteRequest, ProtoReader.Read),
            Plain<AskMessage, Proto.AskMessage>("um", ProtoWriter.Write, ProtoReader.Read),
            Result<Raft.Committed>("uc", reply => Asks.AnswerOf(reply.Index, reply.Result, reply.NoResultReason), isQuery: false),
            Result<Raft.Answered>("ua", reply => Asks.AnswerOf(reply.Index, reply.Result), isQuery: true),
        ];
        _byType = formats.ToDictionary(format => format.Type);
        _byManifest = formats.ToDictionary(format => format.Manifest);
    }

    /// <inheritdoc />
    public override int Identifier => Id;

    /// <summary>The codec for Raft.Request and its replies. It is created lazily, because it needs the other serializers.</summary>
    private AskCodec Asks => field ??= CreateAskCodec();

    /// <inheritdoc />
    public override string Manifest(object o) => o is SerializedRecord record ? record.Manifest : FormatOf(o).Manifest;

    /// <inheritdoc />
    public override byte[] ToBinary(object obj) => obj is SerializedRecord record ? record.Bytes : FormatOf(obj).Write(obj);

    /// <inheritdoc />
    /// <exception cref="SerializationException">The manifest is unknown, the bytes are invalid, or a newer version wrote them.</exception>
    public override object FromBinary(byte[] bytes, string manifest) =>
        Read(bytes, manifest, manifest is not null && _byManifest.TryGetValue(manifest, out var format) ? format : null);

    /// <summary>Reads a journal record for a server's replay. Its entries are decoded later, if they are needed.</summary>
    internal static object ReadForReplay(byte[] bytes, string manifest) =>
        manifest == EntriesManifest && JournalRecord.OutlineOf(bytes, manifest) is var (first, count)
            ? new EntriesAppended(new StoredEntries(first, count, bytes.Length, () => ((EntriesAppended)Read(bytes, manifest)).Entries))
            : Read(bytes, manifest);

    internal static object Read(byte[] bytes, string manifest) =>
        Read(bytes, manifest, Array.Find(InternalFormats, format => format.Manifest == manifest));

    private static object Read(byte[] bytes, string? manifest, Format? format)
    {
        try
        {
            return format?.Read(bytes) ?? throw new SerializationException(
                $"'{manifest}' is not an AkkaRaft manifest (serializer {Id}): a newer version may have written the message.");
        }
        catch (Exception cause) when (cause is InvalidProtocolBufferException or ArgumentException)
        {
            throw new SerializationException($"The AkkaRaft message with the manifest '{manifest}' is invalid: {cause.Message}", cause);
        }
    }

    private static Format Plain<T, TProto>(string manifest, Func<T, TProto> write, Func<TProto, object> read)
        where TProto : IMessage, new() =>
        new(manifest, typeof(T), message => write((T)message).ToByteArray(), bytes => read(Parse<TProto>(bytes)));

    private Format Result<T>(string manifest, Func<T, Answer> write, bool isQuery)
        where T : Raft.Reply => Plain<T, Proto.Answer>(
            manifest,
            reply => ProtoWriter.Write(write(reply), reply.CorrelationId),
            answer => Asks.ReplyOf(ProtoReader.Read(answer), isQuery, RequestDiagnostics.None) with
            {
                CorrelationId = answer.CorrelationId,
            });

    private static Format Stored<T, TProto>(
        string manifest, Func<T, uint, TProto> write, Func<TProto, object> read, Func<TProto, uint> format)
        where TProto : IMessage, new() =>
        new(manifest, typeof(T), record => JournalRecord.Seal(write((T)record, (uint)JournalRecord.FormatNeededFor(record))), bytes =>
        {
            var record = Parse<TProto>(JournalRecord.Open(bytes, manifest));
            return format(record) switch
            {
                > ClusterFormat.Latest and var newer => throw new SerializationException(
                    $"The journal is in format {newer}, and this version of AkkaRaft reads up to format {ClusterFormat.Latest}. "
                    + "Start the version that wrote it."),
                < ClusterFormat.Base and var former => new FormerRecord(former, record),
                _ => read(record),
            };
        });

    private static TProto Parse<TProto>(ReadOnlySpan<byte> bytes)
        where TProto : IMessage, new()
    {
        var message = new TProto();
        message.MergeFrom(bytes);
        return message;
    }

    private Proto.AskMessage WriteRequest(Raft.Request request)
    {
        system.WithExtension<RequestSender, RequestSender>();
        return ProtoWriter.Write(Asks.Encode(request));
    }

    private AskCodec CreateAskCodec()
    {
        var settings = RaftClientSettings.From(system.Settings.Config);
        return new AskCodec(new PayloadCodec(system, settings.AllowJsonPayloads), settings.MaxCommandBytes, settings.MaxAnswerBytes);
    }

    /// <summary>Returns the type under which a message's format is listed. Some families of messages share one manifest.</summary>
    private static Type FamilyOf(object message) => message switch
    {
        PeerMessage => typeof(PeerMessage),
        ServerRequest => typeof(ServerRequest),
        Raft.Request => typeof(Raft.Request),
        _ => message.GetType(),
    };

    private Format FormatOf(object message) => _byType.GetValueOrDefault(FamilyOf(message))
        ?? throw new SerializationException($"{message.GetType()} is not an AkkaRaft message and cannot be written by serializer {Id}.");

    private sealed record Format(string Manifest, Type Type, Func<object, byte[]> Write, Func<byte[], object> Read);
}
