using System.Net.WebSockets;
using System.Text;
using System.Threading.Channels;
using Microsoft.AspNetCore.Http;

namespace AkkaRaft.Node.Dashboard;

/// <summary>
/// Sends the dashboard's events: as server-sent events to scripts, and over a WebSocket to pages. A browser keeps only six HTTP connections
/// to a server, so the streams of six tabs would leave none for a button.
/// </summary>
internal static class EventStreams
{
    public static Task SendAsync(HttpContext context, ChannelReader<PageEvent> events, CancellationToken end) =>
        context.WebSockets.IsWebSocketRequest ? SendToPageAsync(context, events, end) : SendToScriptAsync(context, events, end);

    private static async Task SendToScriptAsync(HttpContext context, ChannelReader<PageEvent> events, CancellationToken end)
    {
        context.Response.ContentType = "text/event-stream";
        await foreach (var (name, json) in events.ReadAllAsync(end))
        {
            // This overload also flushes.
            await context.Response.WriteAsync($"event: {name}\ndata: {json}\n\n", end);
        }
    }

    private static async Task SendToPageAsync(HttpContext context, ChannelReader<PageEvent> events, CancellationToken end)
    {
        using var socket = await context.WebSockets.AcceptWebSocketAsync();
        using var closed = CancellationTokenSource.CreateLinkedTokenSource(end);

        // A page sends nothing but its goodbye.
        Task goodbye = socket.ReceiveAsync(new byte[1], closed.Token);
        var sending = SendAllAsync();
        await Task.WhenAny(goodbye, sending);
        await closed.CancelAsync();
        await Task.WhenAll(goodbye, sending);

        async Task SendAllAsync()
        {
            await foreach (var (name, json) in events.ReadAllAsync(closed.Token))
            {
                var message = Encoding.UTF8.GetBytes($$"""{"event":"{{name}}","data":{{json}}}""");
                await socket.SendAsync(message, WebSocketMessageType.Text, endOfMessage: true, closed.Token);
            }
        }
    }
}
