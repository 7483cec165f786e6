using Akka.Actor;
using Akka.Hosting;
using AkkaRaft.Client;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaRaft.Hosting;

/// <summary>
/// The readiness check of a client: its cluster must serve a linearizable read. That costs one round of heartbeats, and no log entry.
/// There is no liveness check, because restarting a client does not bring its cluster back.
/// </summary>
internal sealed class ClientHealth(string? name) : IAkkaHealthCheck
{
    /// <summary>
    /// How long the check waits for its read. This outlasts an election, and ends before the 3 seconds of the recommended probe.
    /// </summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();

    /// <summary>
    /// The check's own client. With the application's client, the limit on pending requests would turn load into a failed check.
    /// </summary>
    private RaftClient? _client;

    public string Name => name is null ? "raft-client-ready" : $"raft-client-{name}-ready";

    public string[] Tags => name is null ? ["raft", "ready"] : ["raft", "ready", name];

    public async Task<HealthCheckResult> CheckHealthAsync(AkkaHealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var servers = HostedServers.Of(context.ActorSystem);
        if (servers.IsClientOfOwnServer(name) || (name is null && servers.MayOnlyShareClientOptions))
        {
            return HealthCheckResult.Healthy("The host does not use this client for another cluster.");
        }

        try
        {
            var read = new Call(new QueryRequest(Query: null)) { Timeout = MaxWait };
            await ClientIn(context.ActorSystem).CallAsync(read, cancellationToken).ConfigureAwait(false);
            var problem = CertificateProblem(context.ActorSystem);
            return problem is null ? HealthCheckResult.Healthy() : HealthCheckResult.Degraded(problem);
        }
        catch (QueryFailedException failure)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, failure.Message);
        }
    }

    /// <summary>Returns the check in the form that works without Akka.Hosting's health checks.</summary>
    public HealthCheckRegistration ToRegistration() =>
        new(Name, services => new InSystem(this, ActorSystemStart.SystemOf(services)), HealthStatus.Unhealthy, Tags);

    /// <summary>Open connections keep working with an old certificate, so the read would not show this until it is too late.</summary>
    private static string? CertificateProblem(ActorSystem system)
    {
        var certificates = CertificateInUse.OfRemoting(system);
        var owner = new ServerId("this client");
        return CertificateInUse.WhatIsNotLoaded(certificates, owner)
            ?? CertificateInUse.WhatExpires(certificates, owner, system.Scheduler.Now);
    }

    private RaftClient ClientIn(ActorSystem system)
    {
        using var scope = _gate.EnterScope();
        return _client ??= HostedClients.Create(system, name);
    }

    private sealed class InSystem(ClientHealth check, ActorSystem system) : IHealthCheck
    {
        public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
            check.CheckHealthAsync(new AkkaHealthCheckContext(system) { Registration = context.Registration }, cancellationToken);
    }
}
