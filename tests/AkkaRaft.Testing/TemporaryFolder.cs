namespace AkkaRaft.Testing;

/// <summary>A folder that is deleted on disposal, or by the <see cref="Reaper"/> if this process dies first.</summary>
public sealed class TemporaryFolder : IDisposable
{
    public TemporaryFolder()
    {
        Reaper.EnsureStarted();
        Path = Directory.CreateTempSubdirectory("akkaraft-").FullName;
    }

    public string Path { get; }

    public string File(string name, string content)
    {
        var file = System.IO.Path.Combine(Path, name);
        System.IO.File.WriteAllText(file, content);
        return file;
    }

    public void Dispose() => Directory.Delete(Path, recursive: true);
}
