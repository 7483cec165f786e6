using Akka.Actor;
using Akka.Serialization;
using AkkaRaft.Core;
using AkkaRaft.Messages;
using Proto = AkkaRaft.Wire.Proto;

namespace AkkaRaft.Tests.Wire;

/// <summary>What actors send to servers, and get from them, on the wire.</summary>
public sealed class PublicSchemaTests : IDisposable
{
    private readonly ActorSystem _system = ActorSystem.Create("public-schema-spec", Raft.DefaultConfig);

    public void Dispose() => _system.Terminate().Wait(TimeSpan.FromSeconds(30));

    [Fact]
    public void A_request_comes_with_its_command_unread()
    {
        var propose = Assert.IsType<AskMessage>(RoundTrip(new Raft.Propose("x") { ClusterId = "kv" }));
        var query = Assert.IsType<AskMessage>(RoundTrip(new Raft.Query(5L) { Consistency = Consistency.AtIndex(new LogIndex(3)) }));
        var status = Assert.IsType<AskMessage>(RoundTrip(new Raft.Status { WithDigest = true }));

        Assert.True(propose is { ClusterId: "kv", Request: ProposeRequest { Entry: Core.Log.Command { SerializerId: 17 } } });
        Assert.Equal(Consistency.AtIndex(new LogIndex(3)), Assert.IsType<QueryRequest>(query.Request).Consistency);
        Assert.True(Assert.IsType<GetStatus>(status.Request).WithDigest);
        Assert.Equal(propose, RoundTrip(propose));
    }

    [Fact]
    public void What_cannot_be_written_becomes_a_refusal()
    {
        var request = Assert.IsType<AskMessage>(RoundTrip(new Raft.Propose(new object())));

        Assert.Equal(RejectionReason.Unreadable, Assert.IsType<Rejection>(request.Refusal).Reason);
    }

    [Fact]
    public void A_result_that_the_receiver_cannot_read_is_reported_as_text()
    {
        var unreadable = new Proto.Answer
        {
            Result = new() { Index = 4, Payload = new() { SerializerId = 99_999, Manifest = "unknown" } },
        };
        var serializer = (SerializerWithStringManifest)_system.Serialization.FindSerializerForType(typeof(Raft.Reply));
        var bytes = Google.Protobuf.MessageExtensions.ToByteArray(unreadable);

        var committed = Assert.IsType<Raft.Committed>(serializer.FromBinary(bytes, "uc"));
        var failed = Assert.IsType<Raft.QueryFailed>(serializer.FromBinary(bytes, "ua"));

        Assert.Contains("99999", committed.NoResultReason);
        Assert.Contains("99999", failed.Message);
        Assert.True(failed.IsFinal);
    }

    [Fact]
    public void A_reply_has_all_that_it_had_when_it_was_sent()
    {
        var diagnostics = new RequestDiagnostics(new ServerId("node1"), new Term(3), null, ["node2"], TimeSpan.FromMilliseconds(7))
        {
            WrongClusterErrors = ["one of 'another'"],
        };
        Raft.Reply[] replies =
        [
            new Raft.Committed(new LogIndex(4), 5L),
            new Raft.Committed(new LogIndex(4), null) { NoResultReason = "why" },
            new Raft.Rejected(RejectionReason.NotLeader, "words", diagnostics) { LeaderAddress = "there" },
            new Raft.Indeterminate(IndeterminateReason.TimedOut, "words", diagnostics),
            new Raft.Answered(new LogIndex(4), "x"),
            new Raft.QueryFailed(null, "words", diagnostics) { TimedOut = true },
            new Raft.QueryFailed(RejectionReason.NotCaughtUp, "words", diagnostics) { IsFinal = true, LeaderAddress = "there" },
        ];
        foreach (var reply in replies)
        {
            Assert.Equal(Words(reply), Words(RoundTrip(reply)));
        }
    }

    [Theory]
    [InlineData(null)]
    [InlineData(0L)]
    [InlineData(long.MinValue)]
    [InlineData(long.MaxValue)]
    public void Each_request_and_reply_keeps_any_correlation_id(long? id)
    {
        Raft.Request[] requests = [new Raft.Propose("x"), new Raft.Propose(new object()), new Raft.Query("x"), new Raft.Status()];
        Raft.Reply[] replies =
        [
            new Raft.Committed(new LogIndex(4), 5L),
            new Raft.Committed(new LogIndex(4), null) { NoResultReason = "why" },
            new Raft.Rejected(RejectionReason.NotLeader, "words", RequestDiagnostics.None),
            new Raft.Indeterminate(IndeterminateReason.TimedOut, "words", RequestDiagnostics.None),
            new Raft.Answered(new LogIndex(4), "x"),

            // This one arrives as a QueryFailed, because its result has no serializer.
            new Raft.Answered(new LogIndex(4), new object()),
            new Raft.QueryFailed(null, "words", RequestDiagnostics.None),
            new Raft.StatusReply(new RaftStatus { ClusterId = "kv", Server = new ServerId("node1") }),
        ];

        Assert.All(requests, request => Assert.Equal(id, ((AskMessage)RoundTrip(request with { CorrelationId = id })).CorrelationId));
        Assert.All(replies, reply => Assert.Equal(id, ((Raft.Reply)RoundTrip(reply with { CorrelationId = id })).CorrelationId));
    }

    /// <summary>Records compare lists by reference, so this formats the lists as text.</summary>
    private static string Words(object reply) => reply switch
    {
        Raft.Rejected rejected => $"{reply} {Lists(rejected.Diagnostics)}",
        Raft.Indeterminate doubt => $"{reply} {Lists(doubt.Diagnostics)}",
        Raft.QueryFailed failed => $"{reply} {Lists(failed.Diagnostics)}",
        _ => $"{reply}",
    };

    private static string Lists(RequestDiagnostics diagnostics) =>
        string.Join(", ", diagnostics.Unresponsive.Concat(diagnostics.WrongClusterErrors));

    private object RoundTrip(object message)
    {
        var serializer = (SerializerWithStringManifest)_system.Serialization.FindSerializerFor(message);
        return serializer.FromBinary(serializer.ToBinary(message), serializer.Manifest(message));
    }
}
