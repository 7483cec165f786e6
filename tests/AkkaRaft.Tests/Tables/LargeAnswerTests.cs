using AkkaRaft.Core;
using AkkaRaft.Messages;
using AkkaRaft.TestKit;
using AkkaRaft.Wire;

namespace AkkaRaft.Tests.Tables;

public sealed class LargeAnswerTests : RaftTestKit
{
    [Fact]
    public void A_lazy_result_is_read_only_up_to_the_size_of_a_frame()
    {
        var read = 0;
        var rows = Enumerable.Range(0, 100_000).Select(_ => KeyValuePair.Create(read++, new Item(new string('x', 500))));

        var answer = new PayloadCodec(Sys, allowJson: false).AnswerOf(LogIndex.Zero, rows, new Page(0, int.MaxValue), maxBytes: 100_000);

        Assert.Contains("more than the 100000 bytes that fit into a frame. Return it in pages", Assert.IsType<NoResultAnswer>(answer).Why);
        Assert.InRange(read, 150, 250);
    }
}
