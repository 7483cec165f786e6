using System.CommandLine.Help;
using AkkaRaft.Diagnostics;
using AkkaRaft.Node.Commands;
using AkkaRaft.Node.Errors;

namespace AkkaRaft.Node.Tests.Commands;

/// <summary>A word on the command line means what the user meant, or the command is refused before it does anything.</summary>
public sealed class AmbiguousArgumentsTests
{
    [Theory]
    [InlineData("/h", "1", "set", "/h", "1")]
    [InlineData("/?", "-?", "set", "/?", "-?")]
    [InlineData("k", "-5", "set", "k", "-5")]
    [InlineData("k", "-----BEGIN", "set", "k", "-----BEGIN")]
    [InlineData("akkaraft", "set", "set", "akkaraft", "set")]
    [InlineData("-h", "--json", "set", "--json", "--contact", "a:1", "--", "-h", "--json")]
    [InlineData("true", "false", "set", "--json", "--", "true", "false")]
    [InlineData("k", "true", "set", "k", "true", "--json=true")]
    public void A_key_and_a_value_arrive_as_typed(string key, string value, params string[] words)
    {
        var parsed = CommandLine.Parse(words);

        Assert.Empty(parsed.Errors);
        Assert.Null(ArgumentChecks.WhyAmbiguous(parsed, words));
        Assert.IsNotType<HelpAction>(parsed.Action);
        Assert.Equal((key, value), (parsed.GetValue<string>("KEY"), parsed.GetValue<string>("VALUE")));
    }

    [Theory]
    [InlineData("shows the help only without arguments", "set", "k", "-h")]
    [InlineData("shows the help only without arguments", "set", "--help", "1")]
    [InlineData("shows the help only without arguments", "set", "--contact=127.0.0.1:1", "k", "v", "-h")]
    [InlineData("'-hello' is not an option", "set", "k", "-hello")]
    [InlineData("'--tll' is not an option", "set", "k", "--tll")]
    [InlineData("'--jsno' is not an option", "list", "--jsno")]
    [InlineData("--json takes no value", "list", "--json", "true")]
    [InlineData("--json takes no value", "list", "--json=yes")]
    [InlineData("Argument 2 is not text", "get", "caf\ufffd")]
    public async Task A_word_with_two_meanings_is_refused(string cause, params string[] words)
    {
        using var errors = new StringWriter();

        Assert.Equal(ExitCodes.WrongUse, await CommandLine.RunAsync([.. words, "--contact", "127.0.0.1:1"], errors));
        Assert.Contains(cause, errors.ToString());
    }

    [Theory]
    [InlineData("--help")]
    [InlineData("set", "-h")]
    [InlineData("member", "add", "--help")]
    public void The_help_needs_no_arguments(params string[] words)
    {
        var parsed = CommandLine.Parse(words);

        Assert.IsType<HelpAction>(parsed.Action);
        Assert.Null(ArgumentChecks.WhyAmbiguous(parsed, words));
    }

    [Theory]
    [InlineData("-h")]
    [InlineData("--json")]
    [InlineData("node-1")]
    public void Advice_works_for_a_name_that_looks_like_an_option(string name)
    {
        var words = OperatorCommands.At("akka.tcp://app@host:1").Quote("member remove", name).Trim('`').Split(' ')[1..];

        var parsed = CommandLine.Parse(words);

        Assert.Null(ArgumentChecks.WhyAmbiguous(parsed, words));
        Assert.Equal(name, parsed.GetValue<string>("NAME"));
        Assert.Equal("app@host:1", Assert.Single(parsed.GetRequiredValue<string[]>("--contact")));
    }

    [Theory]
    [InlineData("2GiB", 2L << 30)]
    [InlineData("2 GB", 2_000_000_000)]
    [InlineData("2048", 2048)]
    public void A_size_has_the_units_of_HOCON(string text, long bytes) =>
        Assert.Equal(bytes, CommandLine.Parse(["limits", "--quota", text]).GetValue<long?>("--quota"));

    [Fact]
    public async Task An_error_shows_control_characters_as_text()
    {
        using var errors = new StringWriter();

        await CommandLine.RunAsync(["a\n\u001b[2J"], errors);

        Assert.StartsWith(@"akkaraft: Unknown command 'a\n\u001B[2J'.", errors.ToString());
    }
}
