using System.Text.Json;
using System.Text.Json.Serialization;
using System.Threading.Channels;

namespace AkkaRaft.Node.Dashboard;

/// <summary>The pages and scripts that watch the cluster. Not thread-safe.</summary>
/// <param name="isOpen">Whether anybody may watch. If not, the next event disconnects each page.</param>
internal sealed class OpenPages(Func<bool> isOpen)
{
    /// <summary>How many events a page may lag by before it is disconnected. It then reconnects and gets the current state.</summary>
    private const int MaxWaitingEvents = 2000;

    private readonly HashSet<Channel<PageEvent>> _pages = [];

    public bool Any => _pages.Count > 0;

    public Channel<PageEvent> Open(IEnumerable<PageEvent> state)
    {
        var page = Channel.CreateBounded<PageEvent>(MaxWaitingEvents);
        foreach (var part in state)
        {
            Send(page, part);
        }

        _pages.Add(page);
        return page;
    }

    public void Close(Channel<PageEvent> page) => _pages.Remove(page);

    public void Publish(PageEvent news)
    {
        foreach (var page in _pages)
        {
            Send(page, news);
        }
    }

    private void Send(Channel<PageEvent> page, PageEvent news)
    {
        var isSent = isOpen() && page.Writer.TryWrite(news);
        if (!isSent)
        {
            page.Writer.TryComplete();
        }
    }
}

/// <summary>An event for a page. <c>Json</c> is one line.</summary>
internal sealed record PageEvent(string Name, string Json)
{
    private static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web)
    {
        Converters = { new JsonStringEnumConverter(JsonNamingPolicy.CamelCase) },
    };

    public static PageEvent Of(string name, object data) => new(name, JsonSerializer.Serialize(data, Options));
}
