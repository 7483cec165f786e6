using Akka.Configuration;

namespace AkkaRaft.Settings;

/// <summary>Refuses the substitutions that Akka's parser would ignore, or would follow without a limit.</summary>
internal static class SubstitutionChecks
{
    /// <summary>These checks compare each substitution with all others.</summary>
    private const int MaxSubstitutions = 1000;
    private const int MaxChain = 32;
    private const int MaxFollowed = 1000;

    /// <param name="all">The substitutions of a file and its includes.</param>
    /// <param name="keys">Their keys without quotes, and where each is set.</param>
    public static void Check(IReadOnlyList<Substitution> all, IReadOnlyDictionary<string, HoconShape.PlacedPath> keys)
    {
        if (all.Count > MaxSubstitutions)
        {
            throw new RaftConfigurationException(
                $"{all[MaxSubstitutions].Place}: there are more than {MaxSubstitutions} substitutions. Write the values instead");
        }

        foreach (var substitution in all)
        {
            RequireEnd(substitution, all);
            RefuseMerge(substitution, keys);
        }
    }

    /// <summary>Refuses a list or an object that is joined with something. Akka would drop the other parts.</summary>
    public static void RefuseJoins(IEnumerable<Substitution> all, Config resolved)
    {
        if (all.FirstOrDefault(each => each.IsJoined && resolved.GetValue(each.Target)?.IsString() == false) is { } joined)
        {
            throw new RaftConfigurationException(
                $"{joined.Place}: joining objects or lists is not supported. Write the whole value of {joined.Key}");
        }
    }

    private static bool IsBelow(string key, string section) => key.StartsWith($"{section}.", StringComparison.Ordinal);

    private static void RequireEnd(Substitution first, IReadOnlyList<Substitution> all)
    {
        Stack<(string Target, int Chain)> open = new([(first.Target, 1)]);
        for (var followed = 1; open.TryPop(out var next); followed++)
        {
            if (next.Chain > MaxChain || followed > MaxFollowed)
            {
                throw new RaftConfigurationException(
                    $"{first.Place}: {first.Key} depends on itself, or on too many other substitutions. A substitution always means the"
                    + " last value of its key. Write the whole value here");
            }

            // The target may be inside the value of a substitution, or may contain one.
            foreach (var needed in all.Where(each => IsBelow($"{each.Key}.", next.Target) || IsBelow(next.Target, each.Key)))
            {
                open.Push((needed.Target, next.Chain + 1));
            }
        }
    }

    private static void RefuseMerge(Substitution substitution, IReadOnlyDictionary<string, HoconShape.PlacedPath> keys)
    {
        // SettingsReader finds the members' last value by itself.
        if (substitution.IsInList || substitution.Key.EndsWith(".members", StringComparison.Ordinal))
        {
            return;
        }

        if (keys.Keys.FirstOrDefault(key => IsBelow(key, substitution.Key)) is { } inner)
        {
            throw new RaftConfigurationException(
                $"{substitution.Place}: {substitution.Key} is set to ${{{substitution.Target}}}, and {inner} is set at {keys[inner].Place}."
                + " Akka cannot merge the two. Use a substitution for each key instead");
        }
    }
}

/// <summary>A <c>${Target}</c> in the value of a key. Neither path has quotes. It is joined if the value has other parts too.</summary>
internal sealed record Substitution(string Key, string Target, string Place, bool IsInList, bool IsJoined);
