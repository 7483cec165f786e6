using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using System.Numerics;

namespace AkkaRaft.Node.Commands;

internal static class Numbers
{
    public static Option<T?> Option<T>(string name, string description, T least, T most, params string[] aliases)
        where T : struct, INumber<T>, IMinMaxValue<T> =>
        new(name, aliases) { Description = description, HelpName = "N", CustomParser = result => Parse(name, result, least, most) };

    public static Argument<T> Argument<T>(string name, string description, T least, T most)
        where T : struct, INumber<T>, IMinMaxValue<T> =>
        new(name) { Description = description, CustomParser = result => Parse(name, result, least, most) ?? default };

    private static T? Parse<T>(string name, ArgumentResult result, T least, T most)
        where T : struct, INumber<T>, IMinMaxValue<T>
    {
        var text = result.Tokens.Count == 1 ? result.Tokens[0].Value : "";
        var isWhole = T.IsInteger(T.One / (T.One + T.One));
        var styles = NumberStyles.AllowLeadingSign | (isWhole ? NumberStyles.None : NumberStyles.AllowDecimalPoint);
        if (T.TryParse(text, styles, CultureInfo.InvariantCulture, out var number) && number >= least && number <= most)
        {
            return number;
        }

        var kind = isWhole ? "whole number" : "number";
        var bounds = most == T.MaxValue ? $"of at least {least}" : $"from {least} to {most}";
        result.AddError($"'{text}' for {name} is not a {kind} {bounds}.");
        return null;
    }
}
