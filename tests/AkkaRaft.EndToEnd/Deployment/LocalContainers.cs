using System.Text.RegularExpressions;
using AkkaRaft.EndToEnd.Harness;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Deployment;

/// <summary>
/// Runs containers as plain processes. It replaces only what a container engine would provide: host names become 127.0.0.1, declared ports
/// become free ones, and mounted folders become temporary ones.
/// </summary>
internal sealed class LocalContainers : IDisposable
{
    private readonly TemporaryFolder _root = new();
    private readonly IReadOnlyList<Container> _containers;
    private readonly List<Dictionary<int, int>> _ports;
    private readonly List<RunningProgram> _processes = [];

    public LocalContainers(IReadOnlyList<Container> containers)
    {
        _containers = containers;
        _ports = [.. containers.Select(container => container.Ports.Zip(Ports.Free(container.Ports.Count)).ToDictionary())];
        foreach (var (index, container) in containers.Index())
        {
            foreach (var (path, text) in container.Files)
            {
                Directory.CreateDirectory(Path.GetDirectoryName(RootOf(index) + path)!);
                File.WriteAllText(RootOf(index) + path, Translate(index, text));
            }

            _processes.Add(Start(index));
        }
    }

    public RunningProgram this[int index] => _processes[index];

    public int PortOf(int index, int declared) => _ports[index][declared];

    /// <summary>Stops a container with SIGTERM, and starts it again on an empty working directory, with the same volumes.</summary>
    public async Task RestartAsync(int index)
    {
        Assert.Equal(0, await _processes[index].TerminateAsync());
        _processes[index].Dispose();
        _processes[index] = Start(index);
    }

    public string Translate(int index, string text)
    {
        var container = _containers[index];
        var folders = container.Folders.Select(Regex.Escape);
        var peers = _containers.Select(peer => Regex.Escape(peer.Host));
        var pattern = $@"(?<folder>{string.Join('|', folders)})|\b(?<peer>{string.Join('|', peers)}):(?<port>\d+)"
            + $@"|\b(?<host>{Regex.Escape(container.Host)}|0\.0\.0\.0)\b|\b(?<port>{string.Join('|', container.Ports)})\b";
        return Regex.Replace(text, pattern, match => match.Groups switch
        {
            var groups when groups["folder"].Success => RootOf(index) + match.Value,
            var groups when groups["host"].Success => "127.0.0.1",
            var groups when groups["peer"].Success => $"127.0.0.1:{PortOf(IndexOf(groups["peer"].Value), int.Parse(groups["port"].Value))}",
            _ => $"{PortOf(index, int.Parse(match.Value))}",
        });
    }

    public void Dispose()
    {
        _processes.ForEach(process => process.Dispose());
        _root.Dispose();
    }

    private int IndexOf(string host) => _containers.Index().Single(each => each.Item.Host == host).Index;

    private string RootOf(int index) => Path.Combine(_root.Path, $"{index}");

    private RunningProgram Start(int index)
    {
        var container = _containers[index];
        var program = container.Image.Split(':')[0] switch
        {
            "akkaraft" => CommandLineRun.Program,
            "counter" => ReadmeProgram.SampleAssembly("WebCounter"),
            var other => throw new InvalidOperationException($"The test knows no program for the image {other}."),
        };
        return new RunningProgram(
            Directory.CreateDirectory(Path.Combine(_root.Path, Path.GetRandomFileName())).FullName,
            ["dotnet", program, .. container.Arguments.Select(argument => Translate(index, argument))],
            container.Environment.ToDictionary(variable => variable.Key, variable => (string?)Translate(index, variable.Value)));
    }
}
