using System.CommandLine;
using System.Globalization;
using AkkaRaft.Core;
using AkkaRaft.Node.Commands.Common;

namespace AkkaRaft.Node.Commands.Keys;

/// <summary>The option <c>--consistency</c> of reads.</summary>
internal static class ConsistencyOption
{
    private const string Expected =
        "linearizable, linearizable-local, stale:AGE (such as stale:200ms), index:N (such as index:42) or local";

    public static Option<Consistency> Create() => new("--consistency")
    {
        Description = "How fresh the result must be: linearizable (all committed writes, from the leader), linearizable-local (the same, "
            + "from the contacted node), stale:AGE (at most AGE old), index:N (includes log entry N, such as the index from "
            + "set --json), local (the contacted node's state, which may be arbitrarily stale; needs no majority).",
        HelpName = "linearizable|linearizable-local|stale:AGE|index:N|local",
        DefaultValueFactory = _ => Consistency.Linearizable,
        CustomParser = result => Parameters.Parse<Consistency>("--consistency", result, Parse, $"valid. Use {Expected}") ?? default,
    };

    public static Consistency? Parse(string text) => text.Split(':', 2) switch
    {
        ["linearizable"] => Consistency.Linearizable,
        ["linearizable-local"] => Consistency.LinearizableLocal,
        ["local"] => Consistency.Local,
        ["stale", var value] when Parameters.ToDuration(value) is { } age => Consistency.Stale(age),
        ["index", var value] when long.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var index) =>
            Consistency.AtIndex(new LogIndex(index)),
        _ => null,
    };
}
