using System.Security.Cryptography;
using System.Text;
using AkkaRaft.Dispatch;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.Messages;
using Google.Protobuf;

namespace AkkaRaft.KeyValue.Auth;

/// <summary>
/// Hashes passwords outside the state machine, so that hashing never delays commands. Clients present a token or a password's key. The log
/// and the state hold only their SHA-256, which the store does not accept in their place.
/// </summary>
internal static class Passwords
{
    public const int TokenLength = 32;

    /// <summary>
    /// The length of the longest password. A login must fit into the few kilobytes that a caller without a token may send.
    /// </summary>
    public const int MaxPasswordLength = 1024;

    /// <summary>The id of any member's token.</summary>
    public const string MemberId = "#member";

    // OWASP's recommendation of 2023 for PBKDF2 with SHA-512.
    private const int Iterations = 210_000;
    private const int HashBytes = 32;

    // A token has 128 random bits, so a longer id would only enlarge the log.
    private const int IdBytes = 18;

    /// <summary>Limits concurrent hashing, so that a flood of logins leaves cores for other requests.</summary>
    private static readonly SemaphoreSlim Cores = new(Math.Max(1, Environment.ProcessorCount / 4));

    public static string NewToken() => RandomNumberGenerator.GetHexString(TokenLength, lowercase: true);

    public static bool IsToken(string text) => text.Length == TokenLength && text.All(char.IsAsciiHexDigit);

    public static bool IsId(string text) => text.StartsWith('#');

    /// <summary>The name of a token in the log and in the state. Placeholders for a missing token are their own ids.</summary>
    public static string IdOf(Secret secret)
    {
        var token = secret.Reveal();
        if (token is "" or AuthTable.Anonymous)
        {
            return token;
        }

        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(Encoding.UTF8.GetBytes(token), hash);
        return "#" + Convert.ToBase64String(hash[..IdBytes]);
    }

    public static ByteString VerifierOf(ByteString key) => ByteString.CopyFrom(SHA256.HashData(key.Span));

    public static ByteString Sign(ByteString key, string text) =>
        ByteString.CopyFrom(HMACSHA256.HashData(key.Span, Encoding.UTF8.GetBytes(text)));

    /// <summary>Hashes a password, with a random salt unless one is given.</summary>
    public static async Task<PasswordHash> HashAsync(Secret password, CancellationToken cancellationToken, ByteString? salt = null)
    {
        salt ??= ByteString.CopyFrom(RandomNumberGenerator.GetBytes(HashBytes));
        var key = await KeyOfAsync(password, salt, cancellationToken).ConfigureAwait(false);
        return new PasswordHash { Salt = salt, Verifier = VerifierOf(key) };
    }

    /// <summary>Returns a login with a new token. It proves the password to the store without sending it.</summary>
    public static Login LoginOf(string user, ByteString key) => new() { Name = user, Token = NewToken(), Key = key };

    /// <summary>Derives the key of a password, for a client. A spec's virtual time would not wait for another thread.</summary>
    public static Task<ByteString> KeyOfAsync(RaftClient client, Secret password, ByteString salt, CancellationToken cancellationToken) =>
        client.System.Scheduler is ITaskRunner ? Task.FromResult(KeyOf(password, salt)) : KeyOfAsync(password, salt, cancellationToken);

    private static ByteString KeyOf(Secret password, ByteString salt) =>
        ByteString.CopyFrom(Rfc2898DeriveBytes.Pbkdf2(password.Reveal(), salt.Span, Iterations, HashAlgorithmName.SHA512, HashBytes));

    private static async Task<ByteString> KeyOfAsync(Secret password, ByteString salt, CancellationToken cancellationToken)
    {
        await Cores.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            return await Task.Factory
                .StartNew(() => KeyOf(password, salt), cancellationToken, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                .ConfigureAwait(false);
        }
        finally
        {
            Cores.Release();
        }
    }
}
