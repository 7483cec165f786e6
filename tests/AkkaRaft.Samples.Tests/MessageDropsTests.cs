using System.Globalization;
using System.Text.RegularExpressions;
using AkkaRaft.Testing;
using MessageDrops;
using Xunit.Abstractions;

namespace AkkaRaft.Samples.Tests;

public sealed class MessageDropsTests
{
    [Fact]
    public async Task The_readme_shows_the_trace_that_the_spec_prints()
    {
        var output = new KeptOutput();
        using var spec = new OverwriteSpec(output);

        await spec.The_entries_of_an_isolated_leader_are_replaced();

        var readme = await File.ReadAllTextAsync(Path.Combine(Checkout.Root, "samples/MessageDrops/README.md"));
        var shown = Regex.Match(readme.ReplaceLineEndings("\n"), "```text\n(.*?)\n```", RegexOptions.Singleline).Groups[1].Value;
        var printed = Assert.Single(output.Messages).ReplaceLineEndings("\n");
        Assert.True(printed == shown, $"Put this trace into the sample's README, and check the text below it:\n{printed}");
    }

    private sealed class KeptOutput : ITestOutputHelper
    {
        public List<string> Messages { get; } = [];

        public void WriteLine(string message) => Messages.Add(message);

        public void WriteLine(string format, params object[] args) => WriteLine(string.Format(CultureInfo.InvariantCulture, format, args));
    }
}
