using AkkaRaft.Core;
using AkkaRaft.Core.Links;
using AkkaRaft.Sharding.Wire;
using Google.Protobuf;
using Proto = AkkaRaft.Sharding.Wire.Proto;

namespace AkkaRaft.Sharding.Tests.Links;

public sealed class LargeAnswerTests
{
    private static readonly ServerId Node = new("node");
    private static readonly ProtocolOptions Options = new();

    [Theory]
    [InlineData(true, true, true)]
    [InlineData(true, false, false)]
    [InlineData(false, true, false)]
    public void Answers_keep_a_link_up_but_do_not_bring_it_up(bool hadHeartbeat, bool hasAnswers, bool isUp)
    {
        var links = new NodeLinks(Options);
        if (hadHeartbeat)
        {
            links.OnHeartbeat(Node, new LinkHeartbeat(HearsReceiver: true, Digest: 0), TimeSpan.Zero);
        }

        for (var now = TimeSpan.Zero; now < 3 * Options.ElectionTimeoutMin; now += Options.HeartbeatInterval)
        {
            if (hasAnswers)
            {
                links.OnTraffic(Node, now);
            }

            links.OnTick(now);
        }

        Assert.Equal(isUp, links.IsUp(Node));
    }

    /// <summary>Regression: Akka logged an envelope that it could not send, with megabytes of results in Base64.</summary>
    [Fact]
    public void The_text_of_an_envelope_has_only_its_size()
    {
        var items = new Proto.Items { All = { new Proto.Item { Data = ByteString.CopyFromUtf8("secret") } } };

        Assert.Matches(@"^LinkMessage of \d+ bytes$", $"{new LinkMessage(new Proto.Envelope { Items = items })}");
    }
}
