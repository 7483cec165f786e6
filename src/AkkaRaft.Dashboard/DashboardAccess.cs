using System.Net;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AkkaRaft.Dashboard;

/// <summary>Keeps the page private as long as the application has not said who may see it.</summary>
internal static class DashboardAccess
{
    public const string Advice = "The Raft dashboard needs an authorization policy. Call RequireAuthorization on the result of"
        + " MapRaftDashboard. Without one, it answers only in the environment Development, and only requests from its own machine.";

    /// <summary>Whether a request may see the page: the application has a policy, or the request is local in development.</summary>
    /// <remarks>Nothing in a request shows for certain that no proxy has passed it on. So only a developer's machine is exempt.</remarks>
    public static async Task<bool> AllowsAsync(HttpContext context)
    {
        var isDevelopment = context.RequestServices.GetRequiredService<IHostEnvironment>().IsDevelopment();
        return (isDevelopment && IsLocal(context)) || await HasPolicyAsync(context).ConfigureAwait(false);
    }

    /// <summary>Whether the application has said who may see the page.</summary>
    /// <remarks>
    /// ASP.NET Core has already enforced the policy. It refuses to run an endpoint with a policy that nothing has checked.
    /// </remarks>
    private static async Task<bool> HasPolicyAsync(HttpContext context)
    {
        if (context.GetEndpoint()!.Metadata.Any(item => item is IAuthorizeData or AuthorizationPolicy or IAllowAnonymous))
        {
            return true;
        }

        var policies = context.RequestServices.GetService<IAuthorizationPolicyProvider>();
        var hasFallback = policies is not null && await policies.GetFallbackPolicyAsync().ConfigureAwait(false) is not null;

        // Nothing enforces a fallback policy if the application lacks the authorization middleware.
        return hasFallback && context.User.Identity is { IsAuthenticated: true };
    }

    /// <summary>Whether a request comes over loopback, names a loopback host, and has no header of a proxy.</summary>
    /// <remarks>A proxy on the same machine also connects over loopback, and so does a page from a name that resolves to it.</remarks>
    private static bool IsLocal(HttpContext context)
    {
        var request = context.Request;
        var host = request.Host.Host.Trim('[', ']');
        var namesLoopback = host == "localhost" || (IPAddress.TryParse(host, out var named) && IPAddress.IsLoopback(named));
        var isForwarded = request.Headers.ContainsKey("Forwarded") || request.Headers.ContainsKey("X-Forwarded-For");
        return context.Connection.RemoteIpAddress is { } caller && IPAddress.IsLoopback(caller) && namesLoopback && !isForwarded;
    }
}
