namespace AkkaRaft.EndToEnd.Effects;

/// <summary>A handler that writes the number of each alarm to a file of its process. It has no buffer that a kill could lose.</summary>
internal sealed class AlarmRecorder : IRaftEventHandler<Rang>, IDisposable
{
    private readonly FileStream _file = new($"{Guid.NewGuid()}.handled", FileMode.CreateNew, FileAccess.Write, FileShare.Read, 0);

    /// <summary>Returns what the handlers of all processes in a folder have seen, with repeats.</summary>
    public static List<int> ReadAll(string folder) =>
    [
        .. from file in Directory.GetFiles(folder, "*.handled")
           from number in File.ReadAllBytes(file).Chunk(sizeof(int))
           select BitConverter.ToInt32(number),
    ];

    public Task HandleAsync(Published<Rang> published, CancellationToken cancellationToken)
    {
        _file.Write(BitConverter.GetBytes(published.Event.Number));
        return Task.CompletedTask;
    }

    public void Dispose() => _file.Dispose();
}
