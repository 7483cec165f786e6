using AkkaRaft.KeyValue.Proto;
using Google.Protobuf.Collections;

namespace AkkaRaft.KeyValue.Auth;

/// <summary>The logins, in order of expiry. It knows tokens only by their ids (<see cref="Passwords.IdOf"/>).</summary>
internal sealed class TokenTable(StoreMetadata metadata, Lock gate)
{
    // A token is renewed at most once a minute, so it expires five to six minutes after its last use.
    private const long TokenLife = 6 * TimeSpan.TicksPerMinute;
    private const long RenewBelow = 5 * TimeSpan.TicksPerMinute;

    private readonly MapField<string, StoredToken> _tokens = metadata.Auth.Tokens;
    private readonly Dictionary<string, int> _countsByUser = metadata.Auth.Tokens.Values.CountBy(token => token.User).ToDictionary();

    public int Count => _tokens.Count;

    /// <summary>Returns a token's user, or null for an invalid token.</summary>
    public string? UserOf(string id) => _tokens.TryGetValue(id, out var token) ? token.User : null;

    public bool IsOld(string id) => _tokens.TryGetValue(id, out var token) && token.ExpiresAt - metadata.Now < RenewBelow;

    public void RenewIfOld(string id)
    {
        if (IsOld(id))
        {
            Issue(id, _tokens[id].User);
        }
    }

    /// <summary>Adds or renews a token.</summary>
    /// <remarks>If the table is full, the user with the most tokens loses the oldest, so that one user cannot log out the others.</remarks>
    public void Issue(string id, string user)
    {
        using var scope = gate.EnterScope();

        // Removing the token first moves it to the end, which keeps the order of expiry.
        End(id);
        _tokens.Add(id, new StoredToken { User = user, ExpiresAt = metadata.Now + TokenLife });
        _countsByUser[user] = _countsByUser.GetValueOrDefault(user) + 1;
        if (_tokens.Count > metadata.Limits.MaxTokens)
        {
            var most = _countsByUser.Values.Max();
            End(_tokens.First(token => _countsByUser[token.Value.User] == most).Key);
        }
    }

    public void Expire() => End(_tokens.TakeWhile(token => token.Value.ExpiresAt <= metadata.Now));

    public void LogOut(string user) => End(_tokens.Where(token => token.Value.User == user));

    public void Clear()
    {
        using var scope = gate.EnterScope();
        _tokens.Clear();
        _countsByUser.Clear();
    }

    private void End(IEnumerable<KeyValuePair<string, StoredToken>> tokens)
    {
        foreach (var token in tokens.ToList())
        {
            End(token.Key);
        }
    }

    private void End(string id)
    {
        if (!_tokens.TryGetValue(id, out var token))
        {
            return;
        }

        using var scope = gate.EnterScope();
        _tokens.Remove(id);
        _countsByUser[token.User]--;
        if (_countsByUser[token.User] == 0)
        {
            _countsByUser.Remove(token.User);
        }
    }
}
