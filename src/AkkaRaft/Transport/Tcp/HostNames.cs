using System.Net;
using System.Net.Sockets;

namespace AkkaRaft.Transport;

/// <summary>
/// Looks up host names. A look-up outlives the attempt to connect that has started it, because a slow name server can take longer than
/// Akka allows for a whole handshake. Thread-safe.
/// </summary>
internal sealed class HostNames(Func<string, Task<IPAddress[]>> lookUp)
{
    private const int MaxNames = 1024;

    /// <summary>How long a fresh answer is awaited if there is an earlier one.</summary>
    private static readonly TimeSpan FreshAnswerTimeout = TimeSpan.FromMilliseconds(250);

    private readonly Dictionary<string, Lookups> _names = [];

    /// <summary>Returns a host's addresses of both families, in the resolver's order.</summary>
    /// <exception cref="SocketException">The name is unknown.</exception>
    public async Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellation)
    {
        if (IPAddress.TryParse(host, out var address))
        {
            return [address];
        }

        var (current, earlier) = Refresh(host);
        await ((Task)current).WaitAsync(FreshAnswerTimeout, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (earlier is not null && !IsAnswer(current))
        {
            return await earlier.ConfigureAwait(false);
        }

        return await current.WaitAsync(cancellation).ConfigureAwait(false);
    }

    /// <summary>A name server that fails says nothing about the name, so the earlier answer stays in use (RFC 8767).</summary>
    private static bool IsAnswer(Task<IPAddress[]> lookup) =>
        lookup is { IsCompleted: true } and not { Exception.InnerException: SocketException { SocketErrorCode: SocketError.TryAgain } };

    /// <summary>Starts a look-up, unless one is in progress.</summary>
    private Lookups Refresh(string host)
    {
        lock (_names)
        {
            if (_names.TryGetValue(host, out var known) && !known.Current.IsCompleted)
            {
                return known;
            }

            if (_names.Count >= MaxNames)
            {
                _names.Clear();
            }

            var earlier = known is not null && IsAnswer(known.Current) ? known.Current : known?.Earlier;
            _names[host] = new Lookups(lookUp(host), earlier);
            return _names[host];
        }
    }

    private sealed record Lookups(Task<IPAddress[]> Current, Task<IPAddress[]>? Earlier);
}
