using AkkaRaft.Etcd.Services;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Matching;

namespace AkkaRaft.Etcd.Transport;

/// <summary>On the host's own ports, lets any of its routes win over those of the etcd API, even a fallback.</summary>
internal sealed class OwnRoutesFirst : MatcherPolicy, IEndpointSelectorPolicy
{
    public override int Order => 0;

    bool IEndpointSelectorPolicy.AppliesToEndpoints(IReadOnlyList<Endpoint> endpoints) =>
        endpoints.Any(IsOfEtcd) && !endpoints.All(IsOfEtcd);

    public Task ApplyAsync(HttpContext httpContext, CandidateSet candidates)
    {
        if (EtcdConnection.Of(httpContext) is not null)
        {
            return Task.CompletedTask;
        }

        for (var i = 0; i < candidates.Count; i++)
        {
            if (IsOfEtcd(candidates[i].Endpoint))
            {
                candidates.SetValidity(i, value: false);
            }
        }

        return Task.CompletedTask;
    }

    private static bool IsOfEtcd(Endpoint endpoint) => endpoint.Metadata.GetMetadata<EtcdGate>() is not null;
}
