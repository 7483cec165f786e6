using System.Text.Json;
using AkkaRaft.Etcd.Transport;
using Google.Protobuf.Reflection;

namespace AkkaRaft.Node.Tests.Etcd;

/// <summary>The gateway reads an integer in each notation of JSON, and never rounds it.</summary>
public sealed class JsonRequestsTests
{
    private static readonly FieldDescriptor[] Fields =
    [
        .. MethodTable.Services.SelectMany(service => service.Methods).SelectMany(method => method.InputType.Fields.InFieldNumberOrder()),
    ];

    private static IEnumerable<FieldDescriptor> Integers => Fields.Where(each => each.FieldType is FieldType.Int64 or FieldType.UInt64);

    [Theory]
    [InlineData("30", "30")]
    [InlineData("\"30\"", "30")]
    [InlineData("30.0", "30")]
    [InlineData("\"30.0\"", "30")]
    [InlineData("3e1", "30")]
    [InlineData("300E-1", "30")]
    [InlineData("0.0", "0")]
    [InlineData("1.799557000000001e+15", "1799557000000001")]
    [InlineData("9007199254740993.0", "9007199254740993")]
    [InlineData("9.223372036854775807e18", "9223372036854775807")]
    [InlineData("30.000000000000000000000000000000000", "30")]
    public void A_whole_number_keeps_all_digits_in_each_notation(string json, string expected) =>
        Assert.All(Integers, field => Assert.Equal(expected, $"{Read(field, json)}"));

    [Theory]
    [InlineData("30.5")]
    [InlineData("1e-1")]
    [InlineData("30.000000000000000000000000000000001")]
    [InlineData("1e20")]
    [InlineData("1e99999999999")]
    [InlineData("\"1,000\"")]
    [InlineData("\"NaN\"")]
    [InlineData("true")]
    public void A_fraction_or_a_number_out_of_range_is_refused(string json) =>
        Assert.All(Integers, field => Assert.StartsWith(field.Name, Assert.Throws<FormatException>(() => Read(field, json)).Message));

    [Fact]
    public void The_number_of_an_enum_is_read_in_the_same_way()
    {
        var order = Fields.First(field => field.Name == "sort_order");

        Assert.Equal(Read(order, "\"DESCEND\""), Read(order, "2.0"));
        Assert.Throws<FormatException>(() => Read(order, "1.5"));
    }

    private static object Read(FieldDescriptor field, string json)
    {
        var message = JsonRequests.ReadMessage(JsonElement.Parse($"{{\"{field.Name}\": {json}}}"), field.ContainingType);
        return field.Accessor.GetValue(message);
    }
}
