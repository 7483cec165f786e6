using AkkaRaft.Etcd.Services;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace AkkaRaft.Etcd.Transport;

/// <summary>
/// Gives the host's own ports their minimum rate of responses back. The etcd port must do without it, and for HTTP/2 Kestrel can turn it
/// off only for all ports. For HTTP/1.1, each request can have its own.
/// </summary>
internal sealed class OwnPortRates : IStartupFilter
{
    private MinDataRate? _responses;

    /// <summary>Turns off Kestrel's minimum rate of responses, and remembers it.</summary>
    /// <remarks>One stalled stream would otherwise close its whole connection, with all watches.</remarks>
    public void TakeFrom(KestrelServerLimits limits)
    {
        _responses ??= limits.MinResponseDataRate;
        limits.MinResponseDataRate = null;
    }

    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => application =>
    {
        application.Use((http, serve) =>
        {
            if (_responses is not null && EtcdConnection.Of(http) is null)
            {
                http.Features.Get<IHttpMinResponseDataRateFeature>()?.MinDataRate = _responses;
            }

            return serve(http);
        });
        next(application);
    };
}
