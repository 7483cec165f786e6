using System.CommandLine;
using System.CommandLine.Parsing;

namespace AkkaRaft.Node.Commands;

internal static class Texts
{
    public static Argument<T> NotEmpty<T>(this Argument<T> argument)
    {
        argument.Validators.Add(result => Check(argument.Name, result));
        return argument;
    }

    public static Option<T> NotEmpty<T>(this Option<T> option)
    {
        option.Validators.Add(result => Check(option.Name, result));
        return option;
    }

    public static void Excludes(this Command command, string why, Option one, Option other) => command.Validators.Add(result =>
    {
        if (result.IsGiven(one) && result.IsGiven(other))
        {
            result.AddError($"{one.Name} and {other.Name} cannot be combined: {why}.");
        }
    });

    public static bool IsGiven(this CommandResult result, Option option) => result.GetResult(option) is { Implicit: false };

    private static void Check(string name, SymbolResult result)
    {
        if (result.Tokens.Any(token => token.Value.Length == 0))
        {
            result.AddError($"{name} must not be empty.");
        }
        else if (result.Tokens.Any(token => token.Value.Contains('\0')))
        {
            result.AddError($"{name} must not contain a NUL character.");
        }
    }
}
