using System.CommandLine;

namespace AkkaRaft.Benchmarks.Commands;

/// <summary>Numeric options with a minimum.</summary>
internal static class Measures
{
    /// <summary>An option that is a number.</summary>
    public static Option<T> Number<T>(string name, string description, T standard, T least)
        where T : struct, IComparable<T>
    {
        var option = new Option<T>(name) { Description = description, DefaultValueFactory = _ => standard };
        option.Validators.Add(result =>
        {
            if (result.Errors.Any())
            {
                return;
            }

            if (result.GetValue(option).CompareTo(least) < 0)
            {
                result.AddError($"{name} is at least {least}.");
            }
        });
        return option;
    }

    /// <summary>The number of keys.</summary>
    public static Option<int> Keys() => Number("--keys", "How many keys there are.", 100_000, 1);

    /// <summary>The size of values.</summary>
    public static Option<int> ValueBytes() => Number("--value-bytes", "How many bytes a value has.", 256, Load.KeySpace.LeastValueBytes);

    /// <summary>An option with several values, separated by spaces.</summary>
    public static Option<T[]> Many<T>(string name, string description, params T[] defaults) =>
        new(name) { Description = description, DefaultValueFactory = _ => defaults, AllowMultipleArgumentsPerToken = true };
}
