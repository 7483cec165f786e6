using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using AkkaRaft.KeyValue.Proto;
using Google.Protobuf;

namespace AkkaRaft.KeyValue.Auth;

/// <summary>
/// Checks administrative requests that carry a password instead of a token, because a store that has failed cannot commit a login. Hashing
/// is slow, so it runs in the background while the client retries. The caller must hold the store's lock.
/// </summary>
internal sealed class PasswordChecks
{
    private const string Prefix = "password\n";

    /// <summary>Any client can start a check, so their number must be small.</summary>
    private const int MaxChecks = 16;

    private readonly Dictionary<CheckId, Task<PasswordHash>> _checks = [];

    public static string TokenOf(string name, string password) => $"{Prefix}{name}\n{password}";

    public static bool TryParse(string token, [NotNullWhen(true)] out string? name, [NotNullWhen(true)] out string? password)
    {
        string[] parts = token.StartsWith(Prefix, StringComparison.Ordinal) ? token[Prefix.Length..].Split('\n', 2) : [];
        name = parts.ElementAtOrDefault(0);
        password = parts.ElementAtOrDefault(1);
        return name is not null && password is not null;
    }

    /// <summary>Returns null until the password is hashed.</summary>
    public bool? Matches(string name, string password, PasswordHash stored)
    {
        var key = new CheckId(Passwords.IdOf(TokenOf(name, password)), stored.Salt);
        if (!_checks.TryGetValue(key, out var check))
        {
            if (TryMakeRoom())
            {
                _checks.Add(key, Passwords.HashAsync(password, CancellationToken.None, stored.Salt));
            }

            return null;
        }

        if (!check.IsCompleted)
        {
            return null;
        }

        _checks.Remove(key);
        return check.IsCompletedSuccessfully && CryptographicOperations.FixedTimeEquals(check.Result.Verifier.Span, stored.Verifier.Span);
    }

    /// <summary>If the table is full, drops a result that its client has not collected.</summary>
    private bool TryMakeRoom()
    {
        if (_checks.Count < MaxChecks)
        {
            return true;
        }

        var finished = _checks.FirstOrDefault(check => check.Value.IsCompleted);
        return finished.Value is not null && _checks.Remove(finished.Key);
    }

    /// <summary>It includes the salt, so that a result is not used after the password has changed.</summary>
    private readonly record struct CheckId(string TokenId, ByteString Salt);
}
