using AkkaRaft.Core.Messages;
using AkkaRaft.Messages;

namespace AkkaRaft.EndToEnd.Compatibility;

/// <summary>If a test here fails, this version cannot run together with a released one. Fix the code, and not the recording.</summary>
[Trait("Lane", "ci")]
public sealed class RecordedMessagesTests(WireSamples samples) : IClassFixture<WireSamples>
{
    public static TheoryData<string> Versions => [.. Release.WithMessages.Select(release => release.Name)];

    [Theory]
    [MemberData(nameof(Versions))]
    public void Each_message_is_written_as_the_release_wrote_it(string version) =>
        Assert.All(MessagesOf(version, hasRetiredFields: false), line => Assert.Equal(line, samples.LineOf(NameOf(line))));

    [Theory]
    [MemberData(nameof(Versions))]
    public void Each_message_of_the_release_is_read_without_loss(string version) => Assert.All(
        MessagesOf(version, hasRetiredFields: false),
        line => Assert.Equal(BytesOf(line), BytesOf(samples.LineOf(NameOf(line), samples.Read(line)))));

    [Theory]
    [MemberData(nameof(Versions))]
    public void A_message_of_the_release_loses_only_its_retired_fields(string version) => Assert.All(
        MessagesOf(version, hasRetiredFields: true),
        line => Assert.Equal(samples.LineOf(NameOf(line)), samples.LineOf(NameOf(line), samples.Read(line))));

    [Theory]
    [MemberData(nameof(Versions))]
    public void No_field_or_manifest_of_the_release_is_gone_or_has_changed(string version) =>
        Assert.DoesNotContain(File.ReadAllLines(new Release(version).Schema).Except(WireSchema.Lines()), line => !RetiredFields.Has(line));

    [Fact]
    public void Each_message_between_servers_has_a_sample()
    {
        var all = typeof(RaftMessage).Assembly.GetTypes().Where(type => type.IsSubclassOf(typeof(RaftMessage)) && !type.IsAbstract);

        Assert.Empty(all.Except(WireSamples.All.Values.OfType<PeerMessage>().Select(sample => sample.Message.GetType())));
    }

    private static IEnumerable<string> MessagesOf(string version, bool hasRetiredFields) =>
        File.ReadAllLines(new Release(version).Messages).Where(line => RetiredFields.Samples.Contains(NameOf(line)) == hasRetiredFields);

    private static string NameOf(string line) => line.Split(' ')[0];

    // The manifest may differ: a server reads a public request as an internal message with the same bytes.
    private static string BytesOf(string line) => line.Split(' ')[^1];
}
