using AkkaRaft.Testing;

namespace AkkaRaft.Simulation;

/// <summary>Replaces a text that occurs exactly once in a file of the core.</summary>
/// <param name="File">The path below <see cref="CoreFolder"/>.</param>
/// <param name="Original">The text as it is, on one line.</param>
/// <param name="Replacement">The text with the bug.</param>
internal sealed record SourceEdit(string File, string Original, string Replacement)
{
    public static readonly string CoreFolder = Path.Combine(Checkout.Root, "src", "AkkaRaft.Core");

    public string FullPath => Path.GetFullPath(File, CoreFolder);

    public string ApplyTo(string source)
    {
        var parts = source.Split(Original);
        if (parts.Length != 2)
        {
            throw new InvalidOperationException(
                $"{File} has '{Original}' {parts.Length - 1} times instead of once. Update its row in {nameof(MutationTable)}.");
        }

        return parts[0] + Replacement + parts[1];
    }
}
