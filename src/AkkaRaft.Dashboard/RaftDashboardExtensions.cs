using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaRaft.Dashboard;

/// <summary>Adds the dashboard to an ASP.NET Core application.</summary>
public static class RaftDashboardExtensions
{
    /// <summary>
    /// Serves a read-only page with the roles, terms, lag, problems and latest entries of every state machine that the host runs with
    /// <c>WithRaft</c>. For a region, it draws the groups by nodes, with their leaders, moves and problems.
    /// </summary>
    /// <param name="endpoints">The application.</param>
    /// <param name="pattern">The page's path.</param>
    /// <returns>
    /// A builder for <c>RequireAuthorization</c>. The page shows your commands, so without that call, <c>AllowAnonymous</c> or a fallback
    /// policy, it answers only in the environment <c>Development</c>, and only requests from the same machine.
    /// </returns>
    public static IEndpointConventionBuilder MapRaftDashboard(
        this IEndpointRouteBuilder endpoints, [StringSyntax("Route")] string pattern = "/raft")
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        ArgumentNullException.ThrowIfNull(pattern);

        // The actor system does not exist until the host starts.
        var clusters = new Lazy<ClusterReader>(() => new ClusterReader(endpoints.ServiceProvider.GetRequiredService<ActorSystem>()));
        var regions = new Lazy<RegionReader>(() => new RegionReader(endpoints.ServiceProvider.GetRequiredService<ActorSystem>()));
        var group = endpoints.MapGroup(pattern);
        group.MapGet("/", Guarded(context => ServePageAsync(context, clusters.Value, regions.Value)));
        group.MapGet("/dashboard.css", Guarded(context => ServeFileAsync(context, "dashboard.css", "text/css")));
        group.MapGet("/dashboard.js", Guarded(context => ServeFileAsync(context, "dashboard.js", "text/javascript")));
        return group;
    }

    private static RequestDelegate Guarded(RequestDelegate serve) => async context =>
    {
        var headers = context.Response.Headers;
        headers.CacheControl = "no-store";
        headers.XContentTypeOptions = "nosniff";
        headers.ContentSecurityPolicy = "default-src 'self'; frame-ancestors 'none'";
        if (await DashboardAccess.AllowsAsync(context).ConfigureAwait(false))
        {
            await serve(context).ConfigureAwait(false);
            return;
        }

        context.Response.StatusCode = StatusCodes.Status403Forbidden;
        context.Response.ContentType = "text/plain";
        await context.Response.WriteAsync(DashboardAccess.Advice, context.RequestAborted).ConfigureAwait(false);
    };

    private static async Task ServePageAsync(HttpContext context, ClusterReader clusters, RegionReader regions)
    {
        var reading = regions.ReadAsync();
        var views = await clusters.ReadAsync().WaitAsync(context.RequestAborted).ConfigureAwait(false);
        var statuses = await reading.WaitAsync(context.RequestAborted).ConfigureAwait(false);
        var path = (context.Request.PathBase + context.Request.Path).ToUriComponent().TrimEnd('/');
        context.Response.ContentType = "text/html; charset=utf-8";
        await context.Response.WriteAsync(DashboardPage.Render(views, statuses, path), context.RequestAborted).ConfigureAwait(false);
    }

    private static async Task ServeFileAsync(HttpContext context, string name, string type)
    {
        using var file = typeof(RaftDashboardExtensions).Assembly.GetManifestResourceStream(name)!;
        context.Response.ContentType = $"{type}; charset=utf-8";
        await file.CopyToAsync(context.Response.Body, context.RequestAborted).ConfigureAwait(false);
    }
}
