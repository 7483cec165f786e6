using System.Text;
using AkkaRaft.Node.Dashboard;

namespace AkkaRaft.Node.Tests.Dashboard;

public sealed class ActionBodyTests
{
    [Theory]
    [InlineData("")]
    [InlineData("null")]
    [InlineData("{}")]
    [InlineData("""{"speed": 0.5}""")]
    [InlineData("""{"value": null}""")]
    [InlineData("""{"value": 2}""")]
    [InlineData("""{"value": "NaN"}""")]
    [InlineData("""{"value": 1, "value": 0}""")]
    public void A_wrong_speed_is_refused_with_the_right_form(string body) =>
        AssertRefused(() => ActionBody.Speed(StreamOf(body)), """{"value": 0.1}""");

    [Theory]
    [InlineData("""{"value": 0}""", 0)]
    [InlineData("\uFEFF{\"Value\": 0.5}\r\n", 0.5)]
    public void A_speed_is_read(string body, double expected) => Assert.Equal(expected, ActionBody.Speed(StreamOf(body)));

    [Theory]
    [InlineData("""{"key": "x"}""")]
    [InlineData("""{"key": "", "value": "1"}""")]
    [InlineData("""{"key": "x", "value": null}""")]
    [InlineData("""{"key": "x", "value": 1}""")]
    [InlineData("""{"key": "x", "value": "\ud800"}""")]
    [InlineData("""{"key": "x", "value": "1", "lease": 5}""")]
    public void A_wrong_write_is_refused_with_the_right_form(string body) =>
        AssertRefused(() => ActionBody.Write(StreamOf(body)), """{"key": "x", "value": "1"}""");

    [Fact]
    public void Bytes_that_are_not_UTF8_are_refused_and_not_replaced() =>
        AssertRefused(() => ActionBody.Write(new MemoryStream(Encoding.Latin1.GetBytes("""{"key": "x", "value": "é"}"""))), "UTF-8");

    [Fact]
    public void A_value_may_be_empty() => Assert.Equal(new("x", ""), ActionBody.Write(StreamOf("""{"key": "x", "value": ""}""")));

    private static MemoryStream StreamOf(string body) => new(Encoding.UTF8.GetBytes(body));

    private static void AssertRefused(Func<object> read, string words)
    {
        var refusal = Assert.Throws<ControlException>(read);
        Assert.Equal(400, refusal.Status);
        Assert.Contains(words, refusal.Message);
    }
}
