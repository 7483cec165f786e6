using Akka.Actor;
using Akka.Hosting;
using AkkaRaft.Diagnostics;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.Hosting;

internal sealed class RaftHealth(Func<ServerHealth, Task<IReadOnlyList<HealthCheck>>> look, ActorSystem? system = null)
    : IAkkaHealthCheck, IHealthCheck
{
    public const string Live = "raft-live";
    public const string Ready = "raft-ready";

    public static readonly IReadOnlyList<(string Name, string Tag, Func<ServerHealth, Task<IReadOnlyList<HealthCheck>>> Look)> All =
        [(Live, "live", health => health.LiveAsync()), (Ready, "ready", health => health.ReadyAsync())];

    public static ServerHealth Of(ActorSystem system) => system.WithExtension<ServerHealth, Provider>();

    public Task<HealthCheckResult> CheckHealthAsync(AkkaHealthCheckContext context, CancellationToken cancellationToken = default) =>
        CheckAsync(context.ActorSystem, context.Registration);

    public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
        CheckAsync(system!, context.Registration);

    private async Task<HealthCheckResult> CheckAsync(ActorSystem asked, HealthCheckRegistration registration)
    {
        var failures = (await look(Of(asked)).ConfigureAwait(false)).Where(check => check.Failure is not null).ToList();
        return failures.Count == 0
            ? HealthCheckResult.Healthy()
            : new HealthCheckResult(
                registration.FailureStatus, string.Join("; ", failures.Select(check => $"{check.Name}: {check.Failure}")));
    }

    private sealed class Provider : ExtensionIdProvider<ServerHealth>
    {
        public override ServerHealth CreateExtension(ExtendedActorSystem system) => new();
    }
}
