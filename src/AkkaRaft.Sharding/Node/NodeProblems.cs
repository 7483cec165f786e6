using Akka.Actor;
using Akka.Event;
using AkkaRaft.Diagnostics;
using AkkaRaft.Sharding.Links;
using AkkaRaft.Transport;

namespace AkkaRaft.Sharding.Node;

/// <summary>Keeps and logs the problems of a node or a proxy that belong to none of its groups.</summary>
internal sealed class NodeProblems(ActorSystem system, LinkSetup setup, ILoggingAdapter log)
{
    private readonly IReadOnlyList<ICertificateSource> _certificates = CertificateInUse.OfRemoting(system);
    private readonly Exposure _exposure = Exposure.Of(system);
    private readonly ProblemLog _log = new(
        began: problem => log.Warning("{Region}: {Kind}: {Problem}", setup.Name, problem.Kind, problem.Description),
        ended: kind => log.Info("{Region}: the problem {Kind} has ended", setup.Name, kind));

    public ReportedProblems Reported { get; } = new();

    /// <summary>Checks the certificates and the listeners, and logs what has changed.</summary>
    public void OnTick()
    {
        Reported.Update(ProblemKind.CertificateExpires, CertificateInUse.WhatExpires(_certificates, setup.Self.Name, system.Scheduler.Now));
        Reported.Update(ProblemKind.CertificateNotLoaded, CertificateInUse.WhatIsNotLoaded(_certificates, setup.Self.Name));
        Reported.Update(ProblemKind.Exposed, _exposure.Problem?.Description);
        _log.Update([.. Reported.All]);
    }
}
