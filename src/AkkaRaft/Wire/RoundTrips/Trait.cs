using AkkaRaft.Wire.Json;

namespace AkkaRaft.Wire.RoundTrips;

/// <summary>
/// Something about a value, other than its content, that it may lose. The text follows the member's path. It never decides anything: only
/// the comparison with the value that is read back does.
/// </summary>
internal sealed record Trait(string Loss, string Advice)
{
    public static readonly Trait LocalTime = new(
        "is a local time, and would come back as UTC",
        "Use DateTime.UtcNow or a DateTimeOffset for an instant, and DateOnly.FromDateTime(time) for a day");

    public static readonly Trait UnsetArray = new("is an ImmutableArray that was never set, and would come back empty", "Set it to []");

    public static Trait ComparerOf(Type collection)
    {
        var apply = (CollectionTypes.IsImmutable(collection), collection.GenericTypeArguments.Length) switch
        {
            (true, 1) => "X.WithComparer(comparer)",
            (true, _) => "X.WithComparers(comparer)",
            _ => "new(X, comparer)",
        };
        return new Trait(
            "would lose its comparer",
            "Use the default one, or StringComparer.Ordinal for sorted strings. Or apply it again when the property X is read back: declare"
            + $" a positional one as {{ get; init; }} = {apply}; and any other with init => field = {apply.Replace("X", "value")}");
    }

    public static Trait Is(Type actual, Type declared) => new(
        $"is a {JsonShape.NameOf(actual)}, and would come back as another kind of {JsonShape.NameOf(declared)}",
        "Declare the member with the type that it has, or copy the value into the declared type");

    public static Trait SameAs(Place first, Place second) => new(
        $"is the same mutable object as {(first == second ? "another one" : first)}, and would come back as a copy",
        "Make it immutable, as with ImmutableArray<T> for an array, or store it once and refer to it by id");

    public override string ToString() => $"{Loss}. {Advice}.";
}
