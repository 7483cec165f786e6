using System.Text;
using Akka.Remote.Hosting;
using AkkaRaft.Hosting;
using AkkaRaft.Testing;
using Microsoft.Extensions.Configuration;

namespace AkkaRaft.Tests.Hosting;

/// <summary>Lists in options that are bound from <c>appsettings.json</c>. The binder reports no mistake in their form.</summary>
[Trait("Lane", "ci")]
public sealed class BoundOptionsTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly int _port = Ports.Free(1)[0];

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("""{ "a": "127.0.0.1:PORT" }""")]
    [InlineData("""[ "a=127.0.0.1:PORT" ]""")]
    public async Task Members_bind_from_an_object_and_from_an_array(string members)
    {
        await using var host = ServerWith(members);

        await host.StartAsync();

        var member = Assert.Single(RaftSettings.Of(host.System).Members);
        Assert.Equal(new RaftMember(new("a"), $"akka.tcp://app@127.0.0.1:{_port}"), member);
    }

    [Theory]
    [InlineData("\"a=127.0.0.1:PORT\"")]
    [InlineData("""[ "127.0.0.1:PORT" ]""")]
    [InlineData("""[ "a" ]""")]
    [InlineData("""[ { "Id": "a", "Address": "127.0.0.1:PORT" } ]""")]
    public async Task Any_other_form_of_Members_is_shown_the_right_one(string members)
    {
        await using var host = ServerWith(members);

        var refusal = await Assert.ThrowsAsync<RaftStartException>(host.StartAsync);

        Assert.Contains("\"Members\": { \"a\": \"127.0.0.1:5001\", ", refusal.Message);
    }

    [Fact]
    public async Task ContactPoints_as_a_string_are_shown_the_form_that_binds()
    {
        const string contact = "\"akka.tcp://app@127.0.0.1:5001\"";
        await using var wrong = ClientWith(contact);
        await using var right = ClientWith($"[{contact}]");
        await Task.WhenAll(wrong.StartAsync(), right.StartAsync());

        Assert.Contains($"\"ContactPoints\": [{contact}]", Assert.Throws<RaftStartException>(() => wrong.Client).Message);
        Assert.NotNull(right.Client);
    }

    private static void Bind(string json, object options) =>
        new ConfigurationBuilder().AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes(json))).Build().Bind(options);

    private static TestHost ClientWith(string contacts) => new(akka => akka
        .WithRemoting("127.0.0.1", 0)
        .WithRaftClient(client => Bind($$"""{ "ContactPoints": {{contacts}} }""", client)));

    private TestHost ServerWith(string members) => new(akka => akka.WithRaft(
        _ => new Tally(new Step(1)),
        raft => Bind($$"""{ "ServerId": "a", "Members": {{members.Replace("PORT", $"{_port}")}} }""", raft.UseFileJournal(_folder.Path))));
}
