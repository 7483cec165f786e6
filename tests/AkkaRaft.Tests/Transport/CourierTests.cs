using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Actor.Dsl;
using AkkaRaft.Core;
using AkkaRaft.Core.Admission;
using AkkaRaft.Core.Membership;
using AkkaRaft.Messages;
using AkkaRaft.Testing;
using AkkaRaft.Transport;
using AkkaRaft.Wire;

namespace AkkaRaft.Tests.Transport;

[Trait("Lane", "ci")]
public sealed class CourierTests : IDisposable
{
    private const int Large = 1_000_000;

    private const string Serializer = """
        akka.actor.serializers.akka-raft = "AkkaRaft.Wire.RaftMessageSerializer, AkkaRaft"
        akka.actor.serialization-bindings { "AkkaRaft.Messages.IRaftWireMessage, AkkaRaft" = akka-raft }
        """;

    private readonly TestSystems _systems = new();
    private readonly ConcurrentQueue<(object Message, IActorRef Sender)> _received = new();
    private readonly ActorSystem _here;
    private readonly ActorSystem _there;

    public CourierTests()
    {
        _here = _systems.Start("here", Io.Akka, certificate: null, Serializer);
        _there = _systems.Start("there", Io.Akka, certificate: null, Serializer);
        _there.ActorOf(actor => actor.ReceiveAny((message, context) => _received.Enqueue((message, context.Sender))), "receiver");
        Courier.Of(_there);
    }

    private Address There => TestSystems.AddressOf(_there);

    private ActorSelection Receiver => _here.ActorSelection($"{There}/user/receiver");

    public void Dispose() => _systems.Dispose();

    [Fact]
    public async Task A_member_gets_a_large_message_whole_from_its_sender_and_before_a_later_one()
    {
        var sender = _here.ActorOf(Props.Empty, "sender");
        var courier = Courier.Of(_here);
        courier.NoteMember(There, ClusterFormat.Latest);
        Assert.False(courier.WouldPace(There, sizeBytes: 100));

        courier.Tell(Receiver, AnswersOf(Large), Large, sender);
        courier.Tell(Receiver, AnswersOf(100), 100, sender);

        Assert.Equal([Large, 100], (await ReceiveAsync(2)).Select(answers => ((ResultAnswer)answers.Items[0]).Result!.Data.Length));
        Assert.All(_received, each => Assert.Equal($"{TestSystems.AddressOf(_here)}/user/sender", $"{each.Sender.Path}"));
        await Eventually.IsTrueAsync("small messages to go directly again", () => !courier.WouldPace(There, sizeBytes: 100));
    }

    [Fact]
    public async Task An_older_build_gets_no_parts_and_a_large_answer_is_announced()
    {
        var courier = Courier.Of(_here);
        courier.NoteMember(There, ClusterFormat.Base);

        courier.Tell(Receiver, AnswersOf(100), 100, _here.DeadLetters);
        courier.Tell(Receiver, AnswersOf(Large), Large, _here.DeadLetters);

        Assert.Equal([(0, 1), (Large, 0), (0, 1)], (await ReceiveAsync(3)).Select(answers => (answers.BytesAhead, answers.Items.Count)));
    }

    [Fact]
    public async Task A_message_with_a_lost_part_a_foreign_serializer_or_too_many_bytes_is_dropped()
    {
        var bytes = _here.Serialization.Serialize(AnswersOf(100));
        var label = new PartLabel(RaftMessageSerializer.Id, "a", "/user/receiver", IsSelection: true, Sender: "");
        var courier = _here.ActorSelection($"{There}/system/{Courier.ActorName}");
        var sender = _here.ActorOf(Props.Empty);
        var half = new byte[TestSystems.FrameBytes * 2 / 3];

        // The end of one message and the start of the next are lost.
        courier.Tell(new MessagePart(10) { Data = bytes.AsMemory(0, 10) }, sender);
        courier.Tell(new MessagePart(2 * bytes.Length) { Offset = 10, Data = bytes.AsMemory(10), Label = label }, sender);
        courier.Tell(new MessagePart(1) { Data = "x"u8.ToArray(), Label = label with { SerializerId = 17, Manifest = "S" } }, sender);
        courier.Tell(new MessagePart(half.Length) { Data = half }, sender);
        courier.Tell(new MessagePart(2 * half.Length) { Offset = half.Length, Data = half, Label = label }, sender);
        courier.Tell(new MessagePart(0) { Data = _here.Serialization.Serialize(AnswersOf(7)), Label = label }, sender);

        Assert.Equal(7, ((ResultAnswer)(await ReceiveAsync(1))[0].Items[0]).Result!.Data.Length);
        await Eventually.IsTrueAsync("the warning", () => _systems.Warnings.Any(warning => warning.Contains("maximum-frame-size")));
    }

    [Fact]
    public void A_lane_sends_no_more_than_its_window_until_a_receipt_comes()
    {
        var lane = new CourierLane(There);
        lane.Reserve();
        lane.Add(new byte[40], new PartLabel(0, "", "", false, ""), () => new SendWindow(20, 20, TimeSpan.FromSeconds(1)));

        Assert.Equal([0, 10], Offsets());
        lane.OnReceipt(lane.Position, TimeSpan.Zero);
        Assert.Equal([20, 30], Offsets());
        Assert.True(lane.IsBusy);
        lane.OnReceipt(lane.Position, TimeSpan.Zero);
        Assert.False(lane.IsBusy);

        List<int> Offsets() => [.. Enumerable.Range(0, 4).Select(_ => lane.Next(100, TimeSpan.Zero)?.Offset).OfType<int>()];
    }

    [Fact]
    public void Silence_counts_unless_a_large_message_may_be_under_way_and_a_series_of_those_needs_answers()
    {
        var associations = Associations.Of(_here);
        Assert.True(CountsSilence());

        associations.NoteTransfer(There, bytes: 0);
        associations.NoteTransfer(There, int.MaxValue);
        Assert.True(CountsSilence());

        associations.NoteAnswer(There);
        associations.NoteTransfer(There, int.MaxValue);
        Assert.False(CountsSilence());

        bool CountsSilence()
        {
            var watch = new AssociationMonitor(TimeSpan.FromSeconds(10));
            associations.NoteRequest(watch, There, TimeSpan.Zero);
            associations.NoteRequest(watch, There, TimeSpan.FromSeconds(1));
            return watch.UnresponsiveFor > TimeSpan.Zero;
        }
    }

    private static Answers AnswersOf(int bytes) =>
        new(new ServerId("node1"), Term.Zero, [new ResultAnswer(1, new LogIndex(1), new Payload(4, "", new byte[bytes]))]);

    private async Task<List<Answers>> ReceiveAsync(int count)
    {
        await Eventually.IsTrueAsync($"{count} messages", () => _received.Count >= count);
        return [.. _received.Select(each => (Answers)each.Message)];
    }
}
