using Akka.Actor;
using Akka.Util;
using AkkaRaft.Messages;

namespace AkkaRaft.KeyValue;

/// <summary>
/// A user's login, for <see cref="KeyValueRequest.Login"/>. It is valid on all nodes, for at least five minutes after
/// <see cref="KeyValueClient.LoginAsync"/> or the last command that carried it. Queries do not renew it. A new password or a restore
/// ends it early. The store then refuses requests with <see cref="KeyValueError.Unauthenticated"/>, and you must log in again.
/// </summary>
public sealed class KeyValueLogin : ISurrogated
{
    internal KeyValueLogin(Secret token) => Token = token;

    internal Secret Token { get; }

    ISurrogate ISurrogated.ToSurrogate(ActorSystem system) => new Surrogate(Token.Reveal());

    private sealed class Surrogate(string token) : ISurrogate
    {
        public string Token { get; } = token;

        public ISurrogated FromSurrogate(ActorSystem system) => new KeyValueLogin(Token);
    }
}
