using System.CommandLine;
using System.Globalization;
using AkkaRaft.Core;

namespace AkkaRaft.Node.Commands.Keys;

internal static class ConsistencyOption
{
    private const string Expected =
        "linearizable, linearizable-local, stale:AGE (such as stale:200ms), index:N (such as index:42) or local";

    public static Option<Consistency> Create() => new("--consistency")
    {
        Description = "How fresh the result must be: linearizable (all committed writes, from the leader), linearizable-local (the same, "
            + "from the contacted node), stale:AGE (at most AGE old), index:N (includes entry N, such as your own "
            + "write), local (the contacted node's state, which may be arbitrarily stale; needs no majority).",
        HelpName = "linearizable|linearizable-local|stale:AGE|index:N|local",
        DefaultValueFactory = _ => Consistency.Linearizable,
        CustomParser = result =>
        {
            var text = result.Tokens.Count == 1 ? result.Tokens[0].Value : "";
            if (Parse(text) is { } consistency)
            {
                return consistency;
            }

            result.AddError($"--consistency '{text}' is not valid. Use {Expected}.");
            return default;
        },
    };

    public static Consistency? Parse(string text)
    {
        var (kind, value) = text.Split(':', 2) is [var head, var tail] ? (head, tail) : (text, "");
        return kind switch
        {
            "linearizable" when value == "" => Consistency.Linearizable,
            "linearizable-local" when value == "" => Consistency.LinearizableLocal,
            "local" when value == "" => Consistency.Local,
            "stale" when Durations.TryParse(value) is { } age => Consistency.Stale(age),
            "index" when long.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var index) =>
                Consistency.AtIndex(new LogIndex(index)),
            _ => null,
        };
    }
}
