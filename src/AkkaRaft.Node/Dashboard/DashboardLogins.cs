using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using AkkaRaft.KeyValue.Auth;
using AkkaRaft.KeyValue.Client;
using AkkaRaft.Node.Observer;
using Google.Protobuf;

namespace AkkaRaft.Node.Dashboard;

/// <summary>Checks logins against the newest authentication state that any node has reported, so it needs no quorum.</summary>
internal sealed class DashboardLogins
{
    /// <summary>Valid credentials, by their hash. A browser sends them with each request, and checking a password is slow.</summary>
    private readonly ConcurrentDictionary<string, RootUser> _verified = new();
    private volatile AccessView? _state;
    private long _failures;

    public bool IsKnown => _state is not null;

    /// <summary>Whether the user may use the dashboard. A null user is a visitor who has not logged in.</summary>
    public bool Allows(RootUser? user) => _state is { } state && (!state.IsEnabled || state.Roots.Contains(user));

    public bool IsRoot(RootUser? user) => _state is { IsEnabled: true } state && state.Roots.Contains(user);

    /// <summary>Keeps the newest state. Ignores nodes until one has caught up: a stale node may report authentication as off.</summary>
    public void Learn(AccessView? view)
    {
        if (view is null)
        {
            return;
        }

        // Revisions compare only within one history. Trust another history only from a node that has caught up.
        var isNewer = view.History == _state?.History ? view.Revision > _state.Revision : view.HasCaughtUp;
        if (isNewer)
        {
            _state = view;
        }
    }

    /// <summary>Returns the root user whose name and password are in the HTTP Basic header, or null.</summary>
    public async Task<RootUser?> LoginAsync(string header, CancellationToken cancellation)
    {
        const string scheme = "Basic ";
        if (_state is not { IsEnabled: true, Roots: var roots } || !header.StartsWith(scheme, StringComparison.OrdinalIgnoreCase))
        {
            return null;
        }

        var bytes = new byte[header.Length];
        if (!Convert.TryFromBase64String(header[scheme.Length..], bytes, out var length))
        {
            return null;
        }

        if (Encoding.UTF8.GetString(bytes, 0, length).Split(':', 2) is not [var name, var password])
        {
            return null;
        }

        var user = roots.FirstOrDefault(root => root.Name == name);
        var key = Convert.ToHexString(SHA256.HashData(bytes.AsSpan(0, length)));

        // Records compare by value, so a changed password misses the cache.
        if (user is not null && user == _verified.GetValueOrDefault(key))
        {
            return user;
        }

        // Hash the password even for an unknown user, so that the response time does not reveal which users exist.
        var salt = ByteString.FromBase64(user?.Salt ?? "");
        var hash = await Passwords.HashAsync(password, cancellation, salt);
        var matches = CryptographicOperations.FixedTimeEquals(hash.Verifier.Span, Convert.FromBase64String(user?.Verifier ?? ""));
        if (user is null || !matches)
        {
            // Powers of two keep a flood of attempts out of the output.
            if (Interlocked.Increment(ref _failures) is var failures && long.IsPow2(failures))
            {
                Console.WriteLine($"The dashboard refused a login as {user?.Name ?? "an unknown user"} ({failures} so far).");
            }

            return null;
        }

        _verified[key] = user;
        return user;
    }
}
