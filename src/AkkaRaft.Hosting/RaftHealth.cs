using Akka.Hosting;
using AkkaRaft.Server;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.Hosting;

/// <summary>A health check of a server or a region: liveness if the kind is <c>live</c>, readiness if it is <c>ready</c>.</summary>
internal sealed class RaftHealth(string name, string actorName, HealthProbes health, string kind) : IAkkaHealthCheck, IHealthCheck
{
    public string Name => $"{actorName}-{kind}";

    public string[] Tags => ["raft", kind, name];

    public static RaftHealth[] Of(string name, string actorName, HealthProbes health) =>
        [new(name, actorName, health, "live"), new(name, actorName, health, "ready")];

    public Task<HealthCheckResult> CheckHealthAsync(AkkaHealthCheckContext context, CancellationToken cancellationToken = default) =>
        CheckAsync(context.Registration);

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        CheckAsync(context.Registration);

    private async Task<HealthCheckResult> CheckAsync(HealthCheckRegistration registration)
    {
        var checking = kind == "live" ? health.LiveAsync() : health.ReadyAsync();
        var checks = await checking.ConfigureAwait(false);
        var failures = string.Join("; ", from check in checks where check.Failure != null select $"{check.Name}: {check.Failure}");
        var warnings = string.Join("; ", from check in checks where check.Warning != null select $"{check.Name}: {check.Warning}");
        if (failures.Length > 0)
        {
            // A warning may name the cause.
            return new HealthCheckResult(registration.FailureStatus, warnings.Length > 0 ? $"{failures}; {warnings}" : failures);
        }

        return warnings.Length > 0 ? HealthCheckResult.Degraded(warnings) : HealthCheckResult.Healthy();
    }
}
