using System.Net;
using System.Net.WebSockets;
using AkkaRaft.Node.Errors;
using AkkaRaft.Node.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace AkkaRaft.Node.Dashboard;

/// <summary>The web server of a local cluster's dashboard: its pages, its event stream and its actions.</summary>
internal sealed class ClusterDashboard : IAsyncDisposable
{
    public const int UsualPort = 4050;

    /// <summary>Tells a page or a script which line of the events is about its proposal.</summary>
    private const string ProposalHeader = "Proposal-Id";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    private readonly ClusterControls _controls;
    private readonly CancellationTokenSource _stop = new();
    private HttpHost? _http;
    private LocalCluster? _cluster;
    private Timer? _poll;

    private ClusterDashboard(IReadOnlyList<LocalNode> nodes) => _controls = new ClusterControls(nodes);

    public IReadOnlyList<LocalNode> Nodes => _controls.Nodes;

    public string Address => $"http://127.0.0.1:{_http!.Port}";

    /// <summary>Starts the HTTP server. Call this before starting the nodes, so that a port conflict is reported early.</summary>
    public static async Task<ClusterDashboard> StartAsync(IReadOnlyList<LocalNode> nodes, int? port)
    {
        var dashboard = new ClusterDashboard(nodes);
        try
        {
            dashboard._http = await dashboard.ListenAsync(port ?? UsualPort);
        }
        catch (NodeException) when (port is null)
        {
            dashboard._http = await dashboard.ListenAsync(0);
        }
        catch (NodeException)
        {
            await dashboard.DisposeAsync();
            throw;
        }

        return dashboard;
    }

    public void Watch(LocalCluster cluster)
    {
        _cluster = cluster;
        _controls.Watch(cluster);
        _poll = new Timer(_ => _controls.Poll(), null, TimeSpan.Zero, PollInterval);
    }

    /// <summary>Restores links and normal speed, and stops the nodes while the pages watch.</summary>
    public async Task StopClusterAsync(TimeSpan timeout)
    {
        _controls.BeginStop();
        await _cluster!.StopAsync(timeout);
        await _poll!.DisposeAsync();
        _controls.Release();
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        if (_http is not null)
        {
            await _http.DisposeAsync();
        }

        await _controls.DisposeAsync();
        _stop.Dispose();
    }

    private Task<HttpHost> ListenAsync(int port) =>
        HttpHost.StartAsync(IPAddress.Loopback, port, new ListenKeys("--dashboard-port", "--dashboard-port"), Map);

    private void Map(WebApplication application)
    {
        application.UseWebSockets().Use(GuardAsync).Use(RequireOpenAsync);
        application.MapGet("/{file=index.html}", SendFileAsync);
        application.MapGet("/events", StreamAsync);
        application.MapPost("/{**action}", ExecuteAsync);
    }

    /// <summary>Blocks cross-site requests (by <c>Origin</c>) and DNS rebinding (by <c>Host</c>).</summary>
    private static Task GuardAsync(HttpContext context, RequestDelegate next)
    {
        var request = context.Request;
        var headers = context.Response.Headers;
        headers.CacheControl = "no-store";
        headers.XContentTypeOptions = "nosniff";
        headers.ContentSecurityPolicy =
            "default-src 'none'; script-src 'self'; style-src 'self'; img-src data:; connect-src 'self'; base-uri 'none';"
            + " form-action 'none'; frame-ancestors 'none'";
        if (request.Host.Host.ToLowerInvariant() is not ("127.0.0.1" or "localhost" or "[::1]"))
        {
            return RefuseAsync(context, $"The dashboard is at 127.0.0.1 and localhost, not at '{request.Host.Host}'.");
        }

        var origin = request.Headers.Origin.ToString();
        var site = request.Headers["Sec-Fetch-Site"].ToString();
        var isOwn = (origin.Length == 0 || origin == $"http://{request.Host}") && site is "" or "same-origin" or "none";

        // A browser hides the answer to another site's GET, but not the messages of its WebSocket.
        var onlyReads = HttpMethods.IsGet(request.Method) && !context.WebSockets.IsWebSocketRequest;
        return onlyReads || isOwn ? next(context) : RefuseAsync(context, $"A page from '{origin}' may not watch or change this cluster.");
    }

    private Task RequireOpenAsync(HttpContext context, RequestDelegate next)
    {
        var access = _controls.Access;
        if (access is { IsEnabled: false })
        {
            return next(context);
        }

        // A browser then shows the dashboard as soon as it opens.
        context.Response.Headers["Refresh"] = "1";
        var notYet = $"The dashboard opens once the nodes have a leader.\n\n{_controls.WhyNoLeader()}\n";
        return access is null
            ? RefuseAsync(context, notYet, StatusCodes.Status503ServiceUnavailable)
            : RefuseAsync(context, ClusterControls.Closed);
    }

    private static Task RefuseAsync(HttpContext context, string why, int status = StatusCodes.Status403Forbidden)
    {
        context.Response.StatusCode = status;
        context.Response.ContentType = "text/plain; charset=utf-8";
        return context.Response.WriteAsync(why);
    }

    private static async Task SendFileAsync(HttpContext context)
    {
        var name = (string)context.Request.RouteValues["file"]!;
        await using var file = typeof(ClusterDashboard).Assembly.GetManifestResourceStream($"AkkaRaft.Node.Dashboard/{name}");
        var extension = Path.GetExtension(name).TrimStart('.');
        if (file is null)
        {
            context.Response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }

        context.Response.ContentType = $"text/{(extension == "js" ? "javascript" : extension)}; charset=utf-8";
        await file.CopyToAsync(context.Response.Body, context.RequestAborted);
    }

    private static void NameProposal(HttpContext context, long? line)
    {
        if (line is not null)
        {
            context.Response.Headers[ProposalHeader] = $"{line}";
        }
    }

    private async Task ExecuteAsync(HttpContext context)
    {
        context.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = ActionBody.MaxBytes;
        using var body = new MemoryStream();
        try
        {
            await context.Request.Body.CopyToAsync(body, context.RequestAborted);
            body.Position = 0;
            NameProposal(context, _controls.Execute(context.Request.Path.Value!.Trim('/').Split('/'), body));
            context.Response.StatusCode = StatusCodes.Status204NoContent;
        }
        catch (BadHttpRequestException refusal) when (refusal.StatusCode == StatusCodes.Status413PayloadTooLarge)
        {
            await RefuseAsync(context, ActionBody.TooLarge, refusal.StatusCode);
        }
        catch (ControlException refusal)
        {
            NameProposal(context, refusal.Line);
            await RefuseAsync(context, refusal.Message, refusal.Status);
        }
    }

    private async Task StreamAsync(HttpContext context)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, _stop.Token);
        var page = _controls.Open();
        try
        {
            await EventStreams.SendAsync(context, page.Reader, end.Token);
        }
        catch (Exception closed) when (closed is OperationCanceledException or WebSocketException)
        {
            // The page is closed, or the dashboard is stopping.
        }
        finally
        {
            _controls.Close(page);
        }
    }
}
