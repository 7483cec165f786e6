using AkkaRaft.Etcd.Services;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AkkaRaft.Etcd.Transport;

/// <summary>Ends a long call when its client leaves or the host stops.</summary>
internal sealed class CallEnd(HttpContext http) : IAsyncDisposable
{
    private readonly CancellationTokenSource _end = CancellationTokenSource.CreateLinkedTokenSource(
        http.RequestAborted, http.RequestServices.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping);

    private CancellationTokenRegistration _whenUnhealthy;

    public CancellationToken Token => _end.Token;

    /// <summary>Also ends the call when the member stops serving. A watch would otherwise stay open, and miss every event.</summary>
    public void CancelWhenUnhealthy(LocalMember member) => _whenUnhealthy = member.Availability.Ended.Register(_end.Cancel);

    public Task CancelAsync() => _end.CancelAsync();

    public async ValueTask DisposeAsync()
    {
        await _whenUnhealthy.DisposeAsync();
        _end.Dispose();
    }
}
