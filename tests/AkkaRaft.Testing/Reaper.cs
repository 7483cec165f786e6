using System.Diagnostics;
using System.Runtime.InteropServices;

namespace AkkaRaft.Testing;

/// <summary>
/// Runs <c>reaper.sh</c>, which outlives this process and then ends its descendants and removes their temporary files. That works after
/// <c>kill -9</c>, and for a paused child, which cannot notice that its parent is gone. It needs Linux, and does nothing elsewhere.
/// </summary>
internal static class Reaper
{
    private static readonly Lazy<Dictionary<string, string>> Variables = new(Start);

    /// <summary>Returns the variables that a child needs. They are in the environment of this process too.</summary>
    public static IReadOnlyDictionary<string, string> EnsureStarted() => Variables.Value;

    private static Dictionary<string, string> Start()
    {
        if (!OperatingSystem.IsLinux())
        {
            return [];
        }

        // It replaces the temporary folder, so it gets the same permissions. PostgreSQL runs as another user.
        var folder = Directory.CreateTempSubdirectory("akkaraft-run-");
        folder.UnixFileMode = File.GetUnixFileMode(Path.GetTempPath());

        // The id is in the name, so that the descendants of a runner within a runner have both marks.
        var mark = $"TEST_RUNNER_{Guid.NewGuid():N}";
        var file = Path.Combine(folder.FullName, "reaper.sh");
        using var source = new StreamReader(typeof(Reaper).Assembly.GetManifestResourceStream("reaper.sh")!);
        File.WriteAllText(file, source.ReadToEnd());

        // In a session of its own, the script survives a signal to our whole group.
        var script = Process.Start(new ProcessStartInfo("setsid", ["sh", file, mark, folder.FullName]) { RedirectStandardInput = true });

        // A finalizer would close the pipe, which the script interprets as our exit.
        GCHandle.Alloc(script);

        var variables = new Dictionary<string, string> { [mark] = "1", ["TMPDIR"] = folder.FullName };
        foreach (var (name, value) in variables)
        {
            Environment.SetEnvironmentVariable(name, value);
        }

        return variables;
    }
}
