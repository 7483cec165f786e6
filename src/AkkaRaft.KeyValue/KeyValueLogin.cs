namespace AkkaRaft.KeyValue;

/// <summary>
/// A user's login, for <see cref="KeyValueRequest.Login"/>. It is valid on all nodes, for at least five minutes after
/// <see cref="KeyValueClient.LoginAsync"/> or the last command that carried it. Queries do not renew it. After it has expired, the store
/// refuses requests with <see cref="KeyValueError.Unauthenticated"/>, and you must log in again.
/// </summary>
public sealed class KeyValueLogin
{
    internal KeyValueLogin(string token) => Token = token;

    /// <summary>It is not public, so that logging a request cannot reveal it.</summary>
    internal string Token { get; }
}
