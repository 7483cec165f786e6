using Microsoft.AspNetCore.Http;

namespace AkkaRaft.Node.Dashboard;

/// <summary>Blocks cross-site requests (by <c>Origin</c>) and DNS rebinding (by <c>Host</c>).</summary>
internal static class SiteGuard
{
    private static readonly string[] Names = ["127.0.0.1", "localhost", "[::1]"];

    public static Task CheckAsync(HttpContext context, RequestDelegate next)
    {
        var (request, headers) = (context.Request, context.Response.Headers);
        headers.CacheControl = "no-store";
        headers.XContentTypeOptions = "nosniff";
        headers.ContentSecurityPolicy =
            "default-src 'none'; script-src 'self'; style-src 'self'; img-src data:; connect-src 'self'; base-uri 'none';"
            + " form-action 'none'; frame-ancestors 'none'";
        if (!Names.Contains(request.Host.Host, StringComparer.OrdinalIgnoreCase))
        {
            return RefuseAsync(context, $"The dashboard is at 127.0.0.1 and localhost, not at '{request.Host.Host}'.");
        }

        var (origin, site) = (request.Headers.Origin.ToString(), request.Headers["Sec-Fetch-Site"].ToString());
        var isOwn = (origin.Length == 0 || origin == $"http://{request.Host}") && site is "" or "same-origin" or "none";
        return HttpMethods.IsGet(request.Method) || isOwn
            ? next(context)
            : RefuseAsync(context, $"A page from '{origin}' may not change this cluster.");
    }

    private static Task RefuseAsync(HttpContext context, string why)
    {
        context.Response.StatusCode = StatusCodes.Status403Forbidden;
        context.Response.ContentType = "text/plain; charset=utf-8";
        return context.Response.WriteAsync(why);
    }
}
