using System.CommandLine;

namespace AkkaRaft.Tidy.Reference;

/// <summary>Describes the commands of <c>akkaraft</c> with the text of their help.</summary>
internal static class CommandReference
{
    private static readonly Command Root = ReadRoot();

    /// <summary><c>status</c> has no option of its own, so its options are those of all commands that talk to a cluster.</summary>
    private static readonly IList<Option> Shared = Root.Subcommands.Single(command => command.Name == "status").Options;

    public static string SharedOptions() =>
        Markdown.Table(["Option", "Meaning"], Shared.Select(option => new[] { Markdown.Code(option.Name), option.Description! }));

    public static string Commands() =>
        Markdown.Table(["Command", "Meaning", "Own options"], Root.Subcommands.SelectMany(command => RowsOf(command, command.Name)));

    private static IEnumerable<string[]> RowsOf(Command command, string name) => command.Subcommands.Count == 0
        ? [RowOf(command, name)]
        : command.Subcommands.SelectMany(child => RowsOf(child, $"{name} {child.Name}"));

    private static string[] RowOf(Command command, string name)
    {
        var arguments = command.Arguments.Select(each => each.Arity.MinimumNumberOfValues == 0 ? $" [{each.Name}]" : $" {each.Name}");
        var options = OwnOptionsOf(command).Where(option => !option.Hidden).Select(option => Markdown.Code(option.Name));
        return [Markdown.Code(name + string.Concat(arguments)), command.Description!, string.Join(", ", options)];
    }

    private static IEnumerable<Option> OwnOptionsOf(Command command) => command.Options.Any(option => option.Name == "--contact")
        ? command.Options.ExceptBy(Shared.Select(option => option.Name), option => option.Name)
        : command.Options;

    /// <summary>The program has no public types, so this needs reflection.</summary>
    private static Command ReadRoot()
    {
        var commandLine = Type.GetType("AkkaRaft.Node.Commands.CommandLine, AkkaRaft.Node", throwOnError: true)!;
        var parsed = (ParseResult)commandLine.GetMethod("Parse")!.Invoke(null, [Array.Empty<string>()])!;
        return parsed.RootCommandResult.Command;
    }
}
