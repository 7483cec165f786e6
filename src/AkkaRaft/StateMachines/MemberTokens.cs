using System.Security.Cryptography;
using AkkaRaft.Messages;

namespace AkkaRaft.StateMachines;

/// <summary>
/// Lets members act as root without a secret on disk. Each server draws a token when its process starts, and sends it only to the addresses
/// of the other members, in its <see cref="ReportMessage"/>. A member presents the token of the server that it calls. Thread-safe.
/// </summary>
internal sealed class MemberTokens
{
    private volatile string _ofLeader = "";

    public Secret Own { get; } = "member." + RandomNumberGenerator.GetHexString(32, lowercase: true);

    /// <summary>The token for a command. It is empty while no leader is known, and may be outdated just after an election.</summary>
    public Secret OfLeader
    {
        get => _ofLeader;
        set => _ofLeader = value.Reveal();
    }

    public bool IsOwn(Secret token) => token == Own;
}
