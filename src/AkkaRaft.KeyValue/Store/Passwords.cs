using System.Security.Cryptography;
using System.Text;

namespace AkkaRaft.KeyValue.Store;

/// <summary>Hashes passwords outside the state machine, so that they never enter the log and hashing never delays commands.</summary>
internal static class Passwords
{
    public const int TokenLength = 32;

    /// <summary>OWASP's recommendation of 2023 for PBKDF2 with SHA-512.</summary>
    private const int Iterations = 210_000;
    private const int HashBytes = 32;

    /// <summary>Limits concurrent hashing, so that a flood of logins leaves cores for other requests.</summary>
    private static readonly SemaphoreSlim Cores = new(Math.Max(1, Environment.ProcessorCount / 4));

    public static string NewToken() => RandomNumberGenerator.GetHexString(TokenLength, lowercase: true);

    public static ByteString Sign(ByteString key, string text) =>
        ByteString.CopyFrom(HMACSHA256.HashData(key.Span, Encoding.UTF8.GetBytes(text)));

    /// <summary>Creates a random salt unless one is given.</summary>
    public static async Task<PasswordHash> HashAsync(string password, CancellationToken cancellationToken, ByteString? salt = null)
    {
        salt ??= ByteString.CopyFrom(RandomNumberGenerator.GetBytes(HashBytes));
        await Cores.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            var hash = await Task.Factory.StartNew(
                () => Rfc2898DeriveBytes.Pbkdf2(password, salt.Span, Iterations, HashAlgorithmName.SHA512, HashBytes),
                cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default).ConfigureAwait(false);
            return new PasswordHash { Salt = salt, Hash = ByteString.CopyFrom(hash) };
        }
        finally
        {
            Cores.Release();
        }
    }

    /// <summary>Returns a new token and the store's revision.</summary>
    public static async Task<(string Token, long Revision)> LoginAsync(
        RaftClient client, string user, string password, CancellationToken cancellationToken)
    {
        var stored = await client.QueryAsync<StoreResponse>(new StoreRequest(new GetSalt { Name = user }), cancellationToken)
            .ConfigureAwait(false);
        var hash = await HashAsync(password, cancellationToken, stored.As<PasswordHash>().Salt).ConfigureAwait(false);
        var token = NewToken();
        var login = new StoreRequest(new Login { Name = user, Token = token, Proof = Sign(hash.Hash, token) });
        var committed = await client.ProposeAsync<StoreResponse>(login, cancellationToken).ConfigureAwait(false);
        return (token, committed.Result.OrThrow().Revision);
    }
}
