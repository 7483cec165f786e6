using AkkaRaft.Core;
using AkkaRaft.Messages;
using AkkaRaft.Wire;

namespace AkkaRaft.Tests.Wire;

public sealed class SharedResultsTests
{
    private static readonly Payload First = new(1, "", new byte[] { 1 });
    private static readonly Payload Second = new(1, "", new byte[] { 2 });

    [Fact]
    public void Each_answer_gets_its_own_result_back_although_equal_ones_are_sent_once()
    {
        var written = Write(First, Second, Second, First);

        var read = ProtoReader.Read(written).Items.Cast<ResultAnswer>();

        Assert.Equal(2, written.Items.Count(answer => answer.Result.Payload is not null));
        Assert.Equal([(0, 1), (1, 2), (2, 2), (3, 1)], read.Select(answer => ((int)answer.Id, (int)answer.Result!.Data.Span[0])));
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void An_answer_that_names_no_earlier_result_is_refused(int position)
    {
        var written = Write(First, First, Second);
        written.Items[1].Result.SameAs = position;

        Assert.Contains("no earlier result", Assert.Throws<ArgumentException>(() => ProtoReader.Read(written)).Message);
    }

    private static AkkaRaft.Wire.Proto.Answers Write(params Payload[] results)
    {
        List<Answer> items = [.. results.Select((result, id) => new ResultAnswer(id, new LogIndex(1), result))];
        return ProtoWriter.Write(new Answers(new ServerId("node1"), new Term(1), items) { SharesResults = true });
    }
}
