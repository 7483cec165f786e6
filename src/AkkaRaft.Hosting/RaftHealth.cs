using Akka.Actor;
using Akka.Hosting;
using AkkaRaft.Server.Monitoring;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.Hosting;

/// <summary>A health check of the server: liveness if the tag is <c>live</c>, readiness if the tag is <c>ready</c>.</summary>
internal sealed class RaftHealth(string tag, ActorSystem? system = null) : IAkkaHealthCheck, IHealthCheck
{
    public static ServerHealth Of(ActorSystem system) => system.WithExtension<ServerHealth, Provider>();

    public Task<HealthCheckResult> CheckHealthAsync(AkkaHealthCheckContext context, CancellationToken cancellationToken = default) =>
        CheckAsync(context.ActorSystem, context.Registration);

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        CheckAsync(system!, context.Registration);

    private async Task<HealthCheckResult> CheckAsync(ActorSystem asked, HealthCheckRegistration registration)
    {
        var health = Of(asked);
        var checking = tag == "live" ? health.LiveAsync() : health.ReadyAsync();
        var checks = await checking.ConfigureAwait(false);
        var failures = string.Join("; ", from check in checks where check.Failure != null select $"{check.Name}: {check.Failure}");
        if (failures.Length > 0)
        {
            return new HealthCheckResult(registration.FailureStatus, failures);
        }

        var warnings = string.Join("; ", from check in checks where check.Warning != null select $"{check.Name}: {check.Warning}");
        return warnings.Length > 0 ? HealthCheckResult.Degraded(warnings) : HealthCheckResult.Healthy();
    }

    private sealed class Provider : ExtensionIdProvider<ServerHealth>
    {
        public override ServerHealth CreateExtension(ExtendedActorSystem system) => new();
    }
}
