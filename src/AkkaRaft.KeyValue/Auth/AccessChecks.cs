using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.Messages;
using AkkaRaft.Transport;
using Google.Protobuf;

namespace AkkaRaft.KeyValue.Auth;

/// <summary>
/// The checks that run before a request costs a write or a read. Any thread can call them. They take only the lock of the users, so a long
/// command does not delay them. For the same reason they leave out the keys of a lease, which the store checks later.
/// </summary>
internal sealed class AccessChecks(AuthTable auth)
{
    private const string ProofPrefix = "key\n";

    /// <summary>
    /// Returns a proof that stands in for the token of an administrative request, because a store that has failed cannot commit a login.
    /// Like a login, the proof carries the password's key and not the password.
    /// </summary>
    public static Secret ProofOf(string user, ByteString key) => $"{ProofPrefix}{key.ToBase64()}\n{user}";

    /// <summary>Returns the kind of refusal, or null for an error that is not about access.</summary>
    public static RefusalKind? KindOf(StoreError error) => error switch
    {
        _ when error.Equals(StoreErrors.NoUser) => RefusalKind.NoLogin,
        _ when error.Equals(StoreErrors.InvalidToken) => RefusalKind.InvalidToken,
        _ when error.Equals(StoreErrors.WrongPassword) => RefusalKind.WrongPassword,
        _ when error.Equals(StoreErrors.Denied) => RefusalKind.Denied,
        _ => null,
    };

    public Admission Check(IMessage request, Secret token)
    {
        if (request is Login login)
        {
            return CheckLogin(login.Name, login.Key);
        }

        // This spares a store without users the lock.
        if (token.IsEmpty && !auth.IsEnabled && request is not GetSalt)
        {
            return default;
        }

        var tokenId = Passwords.IdOf(token);
        using var scope = auth.Gate.EnterScope();
        return new Admission(auth.LoginOf(tokenId), auth.CheckUser(request, tokenId, auth.WithoutLeases));
    }

    /// <summary>Checks a token or a proof. While authentication is off, anyone may administer.</summary>
    public Admission CheckRoot(Secret token)
    {
        var needsRoot = new CheckToken { NeedsRoot = true };
        using var scope = auth.Gate.EnterScope();
        if (!auth.IsEnabled)
        {
            return default;
        }

        if (!token.Reveal().StartsWith(ProofPrefix, StringComparison.Ordinal))
        {
            return Check(needsRoot, token);
        }

        var proven = CheckProof(token.Reveal()[ProofPrefix.Length..]);
        var isDenied = proven is { Error: null, Login: { } login } && !auth.WithoutLeases.Allows(login.User, needsRoot);
        return isDenied ? proven with { Error = StoreErrors.Denied } : proven;
    }

    /// <summary>Whether a user has got a new password, or has been deleted, since this login.</summary>
    public bool HasEnded(UserLogin? login)
    {
        using var scope = auth.Gate.EnterScope();
        return login is not null && auth.IsEnabled && auth.PasswordOf(login.User)?.Salt != login.Salt;
    }

    /// <summary>Returns a user's salt in Base64; empty while authentication is off.</summary>
    public string SaltOf(string user)
    {
        using var scope = auth.Gate.EnterScope();
        return auth.IsEnabled ? auth.SaltOf(user).Salt.ToBase64() : "";
    }

    private Admission CheckProof(string proof)
    {
        var key = new byte[proof.Length];
        return proof.Split('\n', 2) is [var encoded, var user] && Convert.TryFromBase64String(encoded, key, out var length)
            ? CheckLogin(user, ByteString.CopyFrom(key, 0, length))
            : new Admission(null, StoreErrors.InvalidToken);
    }

    /// <summary>Checks the key of a user's password.</summary>
    /// <remarks>The result names only a user who exists. Any other name may be a password that was typed in the wrong place.</remarks>
    private Admission CheckLogin(string user, ByteString key)
    {
        var verifier = Passwords.VerifierOf(key);
        using var scope = auth.Gate.EnterScope();
        if (!auth.IsEnabled)
        {
            return new Admission(null, StoreErrors.AuthIsOff);
        }

        var login = auth.PasswordOf(user) is { } password ? new UserLogin(user, password.Salt) : null;
        return new Admission(login, auth.HasVerifier(user, verifier) ? null : StoreErrors.WrongPassword);
    }
}

/// <summary>Who has sent a request, if that is known, and why it is refused. <c>Error</c> is null if it may go on.</summary>
internal readonly record struct Admission(UserLogin? Login, StoreError? Error);

/// <summary>A user, as of one password. Each password has a new salt.</summary>
internal sealed record UserLogin(string User, ByteString Salt);
