using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka.Actor;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;
using AkkaRaft.Settings;
using AkkaRaft.Wire;
using Google.Protobuf;
using AkkaProto = AkkaRaft.Wire.AkkaProto;

namespace AkkaRaft.Transport;

/// <summary>
/// The table of what a caller with a client's certificate may do: propose, query, subscribe and ask for the status. Everything that it does
/// not list is refused. Thread-safe.
/// <para>The transport asks <see cref="Judge"/> before Akka reads a message. That lets only requests through, and only to servers and
/// regions. These then ask <see cref="WhyDenied"/> for each request, so that the client gets an answer.</para>
/// </summary>
internal sealed class ClientPermissions(ActorSystem system, AccessLog log, ClientPayloads payloads)
{
    public const string Denied =
        "a client's certificate can only propose, query, subscribe and ask for the status. Use a certificate from the members' CA";

    private const string WrongSerializer =
        "a client's commands and queries cannot use a serializer that lets the sender choose the type, such as Akka's JSON serializer."
        + " Bind them to a serializer of their own, and use no generic type as a manifest";

    private const string WrongNestedSerializer =
        "the events, snapshots and other values in a client's command cannot use a serializer that lets the sender choose the type, such"
        + " as Akka's JSON serializer. On clients and servers, bind their types to a serializer whose manifests have only letters,"
        + " digits, spaces and ._+,-:/ characters. Or give this process a certificate from the members' CA";

    /// <summary>The manifest of a message between the nodes of a region, or between a proxy and a node.</summary>
    public const string RegionLinkManifest = "l";

    /// <summary>The manifest of the query that lists the entities of a group.</summary>
    public const string IdQueryManifest = "iq";

    // The ids and manifests of serializers of Akka.NET.
    public const int MiscSerializerId = 16;
    private const int PrimitiveSerializerId = 17;
    public const string IdentifyManifest = "ID";
    public const string IdentityManifest = "AID";
    private const string HeartbeatManifest = "RWHB";

    private static readonly ConditionalWeakTable<ActorSystem, ClientPermissions> BySystem = [];

    /// <summary>The names of the servers and regions under <c>/user</c>. The application's actors may have similar ones.</summary>
    private readonly ConcurrentDictionary<string, bool> _actors = new();

    /// <summary>What the transport does with a client's message.</summary>
    public enum Delivery
    {
        Deliver,

        /// <summary>The message is a request for a server that has not started, or that this host does not have.</summary>
        Drop,

        Refuse,
    }

    public static ClientPermissions Of(ActorSystem system) =>
        BySystem.GetValue(system, _ => new ClientPermissions(system, AccessLog.OfRemoting(system), new ClientPayloads(system)));

    /// <summary>Whether a step of a selection is the only wildcard that a client may use. It finds a host's regions.</summary>
    public static bool IsAllowedPattern(AkkaProto.Step step) =>
        step.Kind == AkkaProto.StepKind.Pattern && step.Text == RegionRequest.ActorNameOf("*");

    /// <summary>Whether only a member or a proxy sends such a message. Both must know which node they have reached.</summary>
    public static bool NeedsOwnAddress(AkkaProto.Serialized message) => (message.SerializerId, message.Manifest)
        is (RaftMessageSerializer.Id, RaftMessageSerializer.PeerManifest) or (JournalRecord.RegionSerializerId, RegionLinkManifest);

    /// <summary>Lets clients reach a server or a region, also through the relay.</summary>
    public void Open(IActorRef actor)
    {
        _actors[actor.Path.Name] = true;
        Relay.Of(system);
    }

    public bool IsOpen(IReadOnlyList<string> path) => path is ["user", var name, ..] && IsEntrance(path) && _actors.ContainsKey(name);

    /// <summary>Judges a message that has not been deserialized, by its kind and by the elements of its recipient's path.</summary>
    /// <exception cref="InvalidProtocolBufferException">The message is malformed.</exception>
    public Delivery Judge(IReadOnlyList<string> path, AkkaProto.Serialized message, bool isOperator)
    {
        switch (path, message.SerializerId, message.Manifest)
        {
            // A client checks its link with these two. A member's watch must fail if the name of its node leads here.
            case (["system", "remote-watcher"], MiscSerializerId, HeartbeatManifest) when !isOperator:
            case (["user"], _, _) when IsIdentify(message):
                return Delivery.Deliver;
            // The relay passes on only requests, and with their client's role.
            case (["system", Relay.ActorName], RaftMessageSerializer.Id, RaftMessageSerializer.RelayedManifest):
                return Delivery.Deliver;

            case (["user", var name], RaftMessageSerializer.Id, RaftMessageSerializer.ListManifest)
                when name == RegionRequest.ActorNameOf("*"):
                return Delivery.Deliver;
            case (["user", var name, ..], _, _) when IsEntrance(path) && (IsRequest(message) || IsIdentify(message)):
                return DeliveryTo(name);
            case (["user", var name], RaftMessageSerializer.Id, var manifest)
                when isOperator && RaftMessageSerializer.DownloadManifests.Contains(manifest):
                return DeliveryTo(name);

            case (["user", var name], MiscSerializerId, IdentityManifest) when IsAnswerToProbe(message):
                return DeliveryTo(name);

            // A region's node treats each client as a proxy, whatever its envelope says.
            case (["user", var name, "node"], JournalRecord.RegionSerializerId, RegionLinkManifest):
                return DeliveryTo(name);
            default:
                return Delivery.Refuse;
        }
    }

    /// <summary>
    /// Returns why a client may not make a request, and logs that. Returns null if it may, or if the sender is no client.
    /// </summary>
    public string? WhyDenied(object request, IActorRef sender)
    {
        if (!ClientAddress.IsClient(sender) || Allows(request))
        {
            return null;
        }

        var refused = request is AskMessage ask ? ask.Request : request;
        var (act, why) = refused switch
        {
            QueryRequest { Query.SerializerId: RaftMessageSerializer.Id } => ("a backup", Denied),
            ClientRequest { Payload.SerializerId: var id } when payloads.NestingOf(id) is not null => ("a payload", WrongNestedSerializer),
            ClientRequest { Payload.SerializerId: not JournalRecord.RegionSerializerId } => ("a payload", WrongSerializer),
            _ => (AuditEvent.Of(refused).Name, Denied),
        };
        log.Refused(RefusalKind.Role, log.CallerOf(sender), act, why);
        return why;
    }

    private Delivery DeliveryTo(string actor)
    {
        if (_actors.ContainsKey(actor))
        {
            return Delivery.Deliver;
        }

        return actor.StartsWith(NamedSettings.DefaultActorName, StringComparison.Ordinal) ? Delivery.Drop : Delivery.Refuse;
    }

    private bool Allows(object request) => request switch
    {
        GetStatus or SaltRequest => true,
        ProposeRequest { Entry: OpenSession or CloseSession } => true,
        QueryRequest { Query: null } => true,
        QueryRequest { Query: { SerializerId: RaftMessageSerializer.Id, Manifest: RaftMessageSerializer.ReadEventsManifest } } => true,
        QueryRequest { Query: { SerializerId: JournalRecord.RegionSerializerId, Manifest: IdQueryManifest } } => true,
        RegionRequest { NodeToRemove: "", LostNodes: [], Forms: false } => true,

        // The sender's own codec has refused this one. The server only sends that refusal back.
        AskMessage { Refusal: not null } => true,
        AskMessage ask => Allows(ask.Request),
        _ => request is ClientRequest { Payload: { } payload } && payloads.IsForStateMachine(payload),
    };

    /// <summary>Whether a path leads to a server, a region or one of its replicas. Their other actors trust their senders.</summary>
    private static bool IsEntrance(IReadOnlyList<string> path) => path switch
    {
        [_, _] or [_, _, "server"] => true,

        // The first character rules out "..", which leads to the parent.
        [_, _, "node", [var first, ..]] => char.IsAsciiLetterOrDigit(first),
        [_, _, "node", [var first, ..], "server"] => char.IsAsciiLetterOrDigit(first),
        _ => false,
    };

    private bool IsRequest(AkkaProto.Serialized message) => message.SerializerId switch
    {
        RaftMessageSerializer.Id => RaftMessageSerializer.RequestManifests.Contains(message.Manifest),
        ClientPayloads.ShardingSerializerId =>
            payloads.IsForStateMachine(new Command(message.SerializerId, message.Manifest, message.Data.Memory)),
        _ => false,
    };

    /// <summary>Whether an <see cref="ActorIdentity"/> has only a plain id, like those that <see cref="ReplyLink"/> asks for.</summary>
    private static bool IsAnswerToProbe(AkkaProto.Serialized message) =>
        AkkaProto.IdentifyAnswer.Parser.ParseFrom(message.Data) is { MessageId.SerializerId: PrimitiveSerializerId, Subject: "" };

    /// <summary>Whether a message is an <see cref="Identify"/> whose id is absent, a string or a number.</summary>
    private static bool IsIdentify(AkkaProto.Serialized message) =>
        message is { SerializerId: MiscSerializerId, Manifest: IdentifyManifest }
        && AkkaProto.IdentifyRequest.Parser.ParseFrom(message.Data).MessageId is null or { SerializerId: PrimitiveSerializerId };
}
