using System.Net;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace AkkaRaft.Node.Dashboard;

internal sealed class ClusterDashboard : IAsyncDisposable
{
    public const int UsualPort = 4050;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    private static readonly (string Path, string Type)[] Pages =
    [
        ("index.html", "text/html"),
        ("dashboard.css", "text/css"),
        ("dashboard.js", "text/javascript"),
        ("ring.js", "text/javascript"),
        ("time.js", "text/javascript"),
        ("logs.js", "text/javascript"),
        ("words.js", "text/javascript"),
    ];

    private readonly Viewers _viewers = new();
    private readonly ClusterControls _controls;
    private readonly CancellationTokenSource _stop = new();
    private LoopbackHttp? _http;
    private Task _looking = Task.CompletedTask;

    private ClusterDashboard(IReadOnlyList<LocalNode> nodes) => _controls = new ClusterControls(nodes, _viewers);

    public IReadOnlyList<LocalNode> Nodes => _controls.Nodes;

    public string Address => $"http://127.0.0.1:{_http!.Port}";

    /// <summary>Call before starting the nodes, so that a port conflict fails early.</summary>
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
        _controls.Attach(cluster);
        _looking = PollAsync();
    }

    /// <summary>Restores links and normal speed, so that the nodes can shut down.</summary>
    public async Task ReleaseAsync()
    {
        await _stop.CancelAsync();
        await _looking;
        _controls.Restore();
    }

    public async ValueTask DisposeAsync()
    {
        _viewers.Close();
        if (_http is not null)
        {
            await _http.DisposeAsync();
        }

        await _controls.DisposeAsync();
        _stop.Dispose();
    }

    private Task<LoopbackHttp> ListenAsync(int port) =>
        LoopbackHttp.StartAsync(IPAddress.Loopback, port, ("--dashboard-port", "--dashboard-port"), Map);

    private void Map(WebApplication application)
    {
        application.Use(SiteGuard.CheckAsync);
        foreach (var (path, type) in Pages)
        {
            application.MapGet(path == "index.html" ? "/" : $"/{path}", context => SendPageAsync(context, path, type));
        }

        application.MapGet("/events", StreamAsync);
        application.MapPost("/nodes/{name}/{action}", context =>
            DoAsync(context, () => _controls.Change(Part(context, "name"), Part(context, "action"))));
        application.MapPost("/links/{one}/{other}/cut", context =>
            DoAsync(context, () => _controls.Link(Part(context, "one"), Part(context, "other"), isCut: true)));
        application.MapPost("/links/{one}/{other}/mend", context =>
            DoAsync(context, () => _controls.Link(Part(context, "one"), Part(context, "other"), isCut: false)));
        application.MapPost("/time/step", context => DoAsync(context, _controls.Step));
        application.MapPost("/time", async context =>
        {
            if (await ReadAsync<Speed>(context) is { } speed)
            {
                await DoAsync(context, () => _controls.Run(speed.Value));
            }
        });
        application.MapPost("/nodes/{name}/proposals", async context =>
        {
            if (await ReadAsync<ProposedValue>(context) is { } proposed)
            {
                await DoAsync(context, () => _controls.Propose(Part(context, "name"), proposed));
            }
        });
    }

    private static string Part(HttpContext context, string name) => (string)context.Request.RouteValues[name]!;

    private static async Task SendPageAsync(HttpContext context, string path, string type)
    {
        await using var page = typeof(ClusterDashboard).Assembly.GetManifestResourceStream($"AkkaRaft.Node.Dashboard/{path}")
            ?? throw new InvalidOperationException($"{path} is missing from the assembly.");
        context.Response.ContentType = $"{type}; charset=utf-8";
        await page.CopyToAsync(context.Response.Body, context.RequestAborted);
    }

    /// <summary>Responds with 400 and returns null if the body is invalid.</summary>
    private static async Task<T?> ReadAsync<T>(HttpContext context)
        where T : class
    {
        try
        {
            var body = context.Request.Body;
            if (await JsonSerializer.DeserializeAsync<T>(body, JsonSerializerOptions.Web, context.RequestAborted) is { } read)
            {
                return read;
            }
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            // Answered below.
        }

        var names = string.Join(" and ", typeof(T).GetProperties().Select(property => $"\"{property.Name.ToLowerInvariant()}\""));
        await RefuseAsync(context, StatusCodes.Status400BadRequest, $"JSON with {names} is expected.");
        return null;
    }

    private static Task DoAsync(HttpContext context, Action action)
    {
        try
        {
            action();
            context.Response.StatusCode = StatusCodes.Status204NoContent;
            return Task.CompletedTask;
        }
        catch (ControlException refusal)
        {
            return RefuseAsync(context, StatusCodes.Status409Conflict, refusal.Message);
        }
    }

    private static Task RefuseAsync(HttpContext context, int status, string why)
    {
        context.Response.StatusCode = status;
        context.Response.ContentType = "text/plain; charset=utf-8";
        return context.Response.WriteAsync(why);
    }

    private async Task StreamAsync(HttpContext context)
    {
        context.Response.ContentType = "text/event-stream";
        var viewer = _controls.Open();
        try
        {
            await foreach (var text in viewer.Reader.ReadAllAsync(context.RequestAborted))
            {
                await context.Response.WriteAsync(text, context.RequestAborted);
                if (viewer.Reader.Count == 0)
                {
                    await context.Response.Body.FlushAsync(context.RequestAborted);
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The page is closed.
        }
        finally
        {
            _controls.Close(viewer);
        }
    }

    /// <summary>Polls for nodes that exit on their own.</summary>
    private async Task PollAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            _controls.TellCluster();
            await Task.Delay(Interval, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private sealed record Speed(double Value);
}
