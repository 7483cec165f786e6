using AkkaRaft.KeyValue.Client;

namespace AkkaRaft.Node.Observer;

/// <summary>A node's authentication state. It is secret, so pages never get it.</summary>
internal sealed record AccessView(long History, ulong Revision, bool HasCaughtUp, bool IsEnabled, IReadOnlyList<RootUser> Roots)
{
    /// <summary>
    /// Reads the node's authentication state. Returns null if nothing has changed since <paramref name="last"/>, or if the node has no
    /// state yet.
    /// </summary>
    public static AccessView? Read(LocalStore local, bool hasCaughtUp, AccessView? last)
    {
        var now = local.ReadRootUsers();
        var isUnchanged = last is not null && last.History == now.History && last.Revision == now.Revision
            && last.HasCaughtUp == hasCaughtUp;
        if (now.History == 0 || isUnchanged)
        {
            return null;
        }

        var roots = now.Passwords.Select(user => new RootUser(user.Key, user.Value.Salt.ToBase64(), user.Value.Verifier.ToBase64()));
        return new AccessView(now.History, now.Revision, hasCaughtUp, now.IsAuthEnabled, [.. roots]);
    }
}

/// <summary>A user with the role root. The record changes with the password, which ends that user's logins.</summary>
internal sealed record RootUser(string Name, string Salt, string Verifier);
