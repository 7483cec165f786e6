using AkkaRaft.EndToEnd.Harness;

namespace AkkaRaft.EndToEnd.Upgrades;

/// <summary>A change that users must follow in their own files.</summary>
/// <param name="Step">The words with which <c>CHANGELOG.md</c> tells them what to do.</param>
/// <param name="Path">A file of the released commit that the step changes, relative to its root.</param>
/// <param name="Before">The text that the step replaces in that file.</param>
/// <param name="After">Its replacement.</param>
internal sealed record DeliberateBreak(string Step, string Path, string Before, string After)
{
    /// <summary>Follows the step in an export of the released commit.</summary>
    public void ApplyIn(string root)
    {
        Assert.Contains(Step, ReadmeProgram.Read("CHANGELOG.md"));
        var file = System.IO.Path.Combine(root, Path);
        var text = File.ReadAllText(file);
        Assert.Contains(Before, text);
        File.WriteAllText(file, text.Replace(Before, After));
    }
}
