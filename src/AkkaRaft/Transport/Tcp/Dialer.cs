using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Remote.Transport;

namespace AkkaRaft.Transport;

/// <summary>Connects to the first address of a name that answers, as in Happy Eyeballs (RFC 8305). Thread-safe.</summary>
/// <param name="names">Looks up the addresses.</param>
/// <param name="results">Gets the cause of each failure.</param>
/// <param name="connect">Connects to one address.</param>
internal sealed class Dialer(HostNames names, DialResults results, Func<IPEndPoint, CancellationToken, Task<Socket>> connect)
{
    /// <summary>The head start of each address over the next one. It is the RFC's default.</summary>
    private static readonly TimeSpan AttemptDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// How long a look-up or an address may be silent. Then the name is looked up again, because its node may have moved. That allows for
    /// one lost SYN, and is short enough for a client to know the cause when its request times out.
    /// </summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <exception cref="InvalidAssociationException">No address accepts a connection. The message says why.</exception>
    public async Task<Socket> ConnectAsync(Address remote, CancellationToken deadline)
    {
        while (true)
        {
            IPAddress[]? addresses = null;
            try
            {
                using var lookup = WithTimeout(deadline);
                addresses = await names.ResolveAsync(remote.Host, lookup.Token).ConfigureAwait(false);
                return await ConnectToAnyAsync(results.InOrder(remote, addresses), remote.Port!.Value, deadline).ConfigureAwait(false);
            }
            catch (Exception cause) when (cause is SocketException or OperationCanceledException)
            {
                var why = Describe(cause, remote.Host, addresses);
                results.OnFailed(remote, why);
                if (cause is SocketException || deadline.IsCancellationRequested)
                {
                    // Omit the inner exception: Akka logs every failed attempt in full, and the stack trace adds nothing.
                    throw new InvalidAssociationException($"Cannot connect to {remote}: {why}");
                }
            }
        }
    }

    private static string Describe(Exception cause, string host, IPAddress[]? addresses) => addresses switch
    {
        null when cause is OperationCanceledException => "the name server does not answer",
        [_, ..] when !IPAddress.TryParse(host, out _) =>
            $"{DialResults.Describe(cause)} ({string.Join(", ", addresses.Select(address => $"{address}").Order(StringComparer.Ordinal))})",
        _ => DialResults.Describe(cause),
    };

    private static CancellationTokenSource WithTimeout(CancellationToken deadline)
    {
        var source = CancellationTokenSource.CreateLinkedTokenSource(deadline);
        source.CancelAfter(Timeout);
        return source;
    }

    private async Task<Socket> ConnectToAnyAsync(IPAddress[] addresses, int port, CancellationToken deadline)
    {
        using var race = WithTimeout(deadline);
        var winner = new TaskCompletionSource<Socket>(TaskCreationOptions.RunContinuationsAsynchronously);
        List<Task> attempts = [];
        foreach (var address in addresses.TakeWhile(_ => !winner.Task.IsCompleted))
        {
            race.CancelAfter(Timeout);
            attempts.Add(AttemptAsync(new IPEndPoint(address, port), winner, race.Token));
            await Task.WhenAny(winner.Task, attempts[^1], Task.Delay(AttemptDelay, race.Token)).ConfigureAwait(false);
        }

        var all = Task.WhenAll(attempts);
        await Task.WhenAny(winner.Task, all).ConfigureAwait(false);
        await race.CancelAsync().ConfigureAwait(false);
        await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (winner.Task.IsCompleted)
        {
            return await winner.Task.ConfigureAwait(false);
        }

        // The resolver puts the addresses without a route last, so the first failure says the most.
        throw attempts is [var first, ..]
            ? first.Exception?.InnerException ?? new OperationCanceledException()
            : new SocketException((int)SocketError.HostNotFound);
    }

    private async Task AttemptAsync(IPEndPoint endpoint, TaskCompletionSource<Socket> winner, CancellationToken cancellation)
    {
        var socket = await connect(endpoint, cancellation).ConfigureAwait(false);
        if (!winner.TrySetResult(socket))
        {
            socket.Dispose();
        }
    }
}
