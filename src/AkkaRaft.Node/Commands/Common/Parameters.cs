using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using System.Numerics;
using AkkaRaft.Settings;

namespace AkkaRaft.Node.Commands.Common;

/// <summary>Creates command-line options and arguments whose errors say what would be valid.</summary>
internal static class Parameters
{
    /// <summary>About 30 years, which is far from overflowing a <see cref="TimeSpan"/>.</summary>
    private const double MaxDurationSeconds = 1e9;
    private const string Size = "a size, like 64KiB or 2GiB";

    public static Option<bool> Flag(string name, string description) => new(name) { Description = description };

    public static Option<string?> TextOption(string name, string description) =>
        new Option<string?>(name) { Description = description }.NotEmpty();

    public static Argument<string> Text(string name, string description) =>
        new Argument<string>(name) { Description = description }.NotEmpty();

    public static Argument<string?> OptionalText(string name, string description) =>
        new(name) { Description = description, Arity = ArgumentArity.ZeroOrOne };

    public static Option<T?> NumberOption<T>(string name, string description, T least, T most, params string[] aliases)
        where T : struct, INumber<T>, IMinMaxValue<T> =>
        new(name, aliases) { Description = description, HelpName = "N", CustomParser = result => ParseNumber(name, result, least, most) };

    public static Argument<T> PositiveNumber<T>(string name, string description)
        where T : struct, INumber<T>, IMinMaxValue<T> =>
        new(name) { Description = description, CustomParser = result => ParseNumber(name, result, T.One, T.MaxValue) ?? default };

    public static Option<TimeSpan?> DurationOption(string name, string description, bool orZero = false) => new(name)
    {
        Description = description,
        CustomParser = result => orZero && result.Tokens is [{ Value: "0" }] ? TimeSpan.Zero : ParseDuration(name, result),
    };

    public static Option<long?> SizeOption(string name, string description) =>
        new(name) { Description = description, CustomParser = result => Parse(name, result, HoconValues.SizeOf, Size) };

    /// <summary>Creates an option for a size. The word <c>unlimited</c> stands for <see cref="long.MaxValue"/>.</summary>
    public static Option<long?> SizeOrUnlimitedOption(string name, string description) => new(name)
    {
        Description = description,
        CustomParser = result => Parse<long>(
            name, result, text => text == "unlimited" ? long.MaxValue : HoconValues.SizeOf(text), $"{Size}, or unlimited"),
    };

    public static Argument<TimeSpan> Duration(string name, string description) =>
        new(name) { Description = description, CustomParser = result => ParseDuration(name, result) ?? default };

    public static Argument<T> NotEmpty<T>(this Argument<T> argument)
    {
        argument.Validators.Add(result => CheckText(argument.Name, result));
        return argument;
    }

    /// <summary>Makes an argument refuse an empty or blank path.</summary>
    /// <remarks>On Windows, .NET's methods for paths throw an <see cref="ArgumentException"/> if a path has only spaces.</remarks>
    public static Argument<T> ForPath<T>(this Argument<T> argument)
    {
        argument.Validators.Add(result =>
        {
            if (result.Tokens.Any(token => token.Value.Length > 0 && token.Value.All(character => character == ' ')))
            {
                result.AddError($"{argument.Name} must not be blank.");
            }
        });
        return argument.NotEmpty();
    }

    public static Option<T> NotEmpty<T>(this Option<T> option)
    {
        option.Validators.Add(result => CheckText(option.Name, result));
        return option;
    }

    public static Command Refuses(this Command command, Func<CommandResult, bool> isWrong, string error)
    {
        command.Validators.Add(result =>
        {
            if (isWrong(result))
            {
                result.AddError(error);
            }
        });
        return command;
    }

    public static Command Excludes(this Command command, string why, Option one, Option other) =>
        command.Refuses(result => result.IsGiven(one) && result.IsGiven(other), $"{one.Name} and {other.Name} cannot be combined: {why}.");

    public static bool IsGiven(this CommandResult result, Option option) => result.GetResult(option) is { Implicit: false };

    public static T? Parse<T>(string name, ArgumentResult result, Func<string, T?> parse, string expected)
        where T : struct
    {
        var text = result.Tokens is [var token] ? token.Value : "";
        var value = parse(text);
        if (value is null)
        {
            result.AddError($"'{text}' for {name} is not {expected}.");
        }

        return value;
    }

    /// <summary>Parses a duration, or returns null. The minimum is 1 ms, because timers count whole milliseconds.</summary>
    public static TimeSpan? ToDuration(string text) =>
        HoconValues.DurationOf(text) is { TotalMilliseconds: >= 1, TotalSeconds: < MaxDurationSeconds } time ? time : null;

    private static TimeSpan? ParseDuration(string name, ArgumentResult result) =>
        Parse<TimeSpan>(name, result, ToDuration, "a duration. Use a number with a unit, like 500ms, 10s, 5m, 2h or 1d");

    private static T? ParseNumber<T>(string name, ArgumentResult result, T least, T most)
        where T : struct, INumber<T>, IMinMaxValue<T>
    {
        var kind = least is double ? "a number" : "an integer";
        var styles = least is double ? NumberStyles.AllowDecimalPoint : NumberStyles.None;
        var expected = most == T.MaxValue ? $"{kind} of at least {least}" : $"{kind} from {least} to {most}";
        return Parse<T>(name, result, ToNumber, expected);

        T? ToNumber(string text) =>
            T.TryParse(text, styles, CultureInfo.InvariantCulture, out var number) && number >= least && number <= most ? number : null;
    }

    private static void CheckText(string name, SymbolResult result)
    {
        if (result.Tokens.FirstOrDefault(token => token.Value.Length == 0 || token.Value.Contains('\0')) is { } wrong)
        {
            result.AddError($"{name} must not {(wrong.Value.Length == 0 ? "be empty" : "contain a NUL character")}.");
        }
    }
}
