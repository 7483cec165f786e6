using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Parsing;
using System.Text.RegularExpressions;
using AkkaRaft.Messages;

namespace AkkaRaft.Node.Commands;

/// <summary>Refuses command lines that the parser accepts, but that may mean something else than it assumes.</summary>
internal static partial class ArgumentChecks
{
    private const string EndOfOptions = "--";
    private const string Advice = $"If it is a key, a value or a name, put all options first, then {EndOfOptions}, and then the arguments.";

    public static string? WhyAmbiguous(ParseResult parsed, string[] words)
    {
        var beforeEnd = words.TakeWhile(word => word != EndOfOptions).ToList();
        var arguments = parsed.CommandResult.Children.OfType<ArgumentResult>().SelectMany(argument => argument.Tokens).ToList();
        var afterEnd = words.Skip(beforeEnd.Count + 1).Count();
        return WhyNotText(words) ?? WhyNotHelp(parsed, arguments) ?? WhyNotFlag(parsed, beforeEnd)
            ?? WhyNotArgument(arguments.SkipLast(afterEnd));
    }

    /// <summary>.NET replaces bytes that are not UTF-8 with U+FFFD, so two different keys would become one.</summary>
    private static string? WhyNotText(string[] words) =>
        Array.FindIndex(words, word => word.Contains('\uFFFD') || !StoredText.IsValid(word)) is >= 0 and var at
            ? $"Argument {at + 1} is not text: it is not valid UTF-8, or has U+FFFD. Keys, names and options must be text. To pass any"
                + " other value, use --file PATH, or use - as VALUE to read standard input."
            : null;

    /// <summary>A script that passes -h as a value must not take the help's exit code for a write.</summary>
    private static string? WhyNotHelp(ParseResult parsed, List<Token> arguments)
    {
        // --contact takes the arguments that follow it.
        var mayHideArguments = parsed.CommandResult.Children.OfType<OptionResult>().Any(option => option.Tokens.Count > 1);
        return parsed.Action is HelpAction && (arguments.Count > 0 || mayHideArguments)
            ? $"Nothing was done: -h or --help shows the help only without arguments. {Advice}"
            : null;
    }

    /// <summary>The parser gives a separate true to the flag before it, and takes the yes of <c>--json=yes</c> for an argument.</summary>
    private static string? WhyNotFlag(ParseResult parsed, List<string> words)
    {
        var flags = parsed.CommandResult.Children.OfType<OptionResult>().Where(option => option.Option is Option<bool>);
        return flags.FirstOrDefault(flag => flag.Tokens.Count > 0 != HasAttachedValue(flag)) is { } wrong
            ? $"{wrong.Option.Name} takes no value. {Advice}"
            : null;

        bool HasAttachedValue(OptionResult flag) =>
            words.Exists(word => word.Split('=', ':') is [var name, _, ..] && name == flag.IdentifierToken?.Value);
    }

    /// <summary>The parser takes a misspelt option for a key or a value.</summary>
    private static string? WhyNotArgument(IEnumerable<Token> arguments) =>
        arguments.Select(token => token.Value).FirstOrDefault(OptionName().IsMatch) is { } unknown
            ? $"'{unknown}' is not an option of this command; see --help. {Advice}"
            : null;

    [GeneratedRegex("^--?[A-Za-z]")]
    private static partial Regex OptionName();
}
