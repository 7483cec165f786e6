using System.Text.Json;
using System.Threading.Channels;

namespace AkkaRaft.Node.Dashboard;

/// <summary>One stream of server-sent events per open page.</summary>
internal sealed class Viewers
{
    /// <summary>A page that lags by more events is disconnected. It reconnects and starts from the current state.</summary>
    private const int MostWaiting = 2000;

    private readonly Lock _lock = new();
    private readonly HashSet<Channel<string>> _open = [];
    private bool _isClosed;

    public bool Any
    {
        get
        {
            lock (_lock)
            {
                return _open.Count > 0;
            }
        }
    }

    public static string EventOf(string name, object data) =>
        $"event: {name}\ndata: {JsonSerializer.Serialize(data, JsonSerializerOptions.Web)}\n\n";

    public Channel<string> Enter(IEnumerable<string> present)
    {
        var viewer = Channel.CreateBounded<string>(MostWaiting);
        lock (_lock)
        {
            foreach (var text in present)
            {
                viewer.Writer.TryWrite(text);
            }

            if (_isClosed)
            {
                viewer.Writer.TryComplete();
            }

            _open.Add(viewer);
        }

        return viewer;
    }

    public void Leave(Channel<string> viewer)
    {
        lock (_lock)
        {
            _open.Remove(viewer);
        }
    }

    public void Publish(string text)
    {
        lock (_lock)
        {
            foreach (var viewer in _open)
            {
                if (!viewer.Writer.TryWrite(text))
                {
                    viewer.Writer.TryComplete();
                }
            }
        }
    }

    public void Close()
    {
        lock (_lock)
        {
            _isClosed = true;
            foreach (var viewer in _open)
            {
                viewer.Writer.TryComplete();
            }
        }
    }
}
