using AkkaRaft.Core;
using AkkaRaft.Core.Links;

namespace AkkaRaft.Sharding.Wire;

/// <summary>Converts the part of a heartbeat that the protocol knows.</summary>
internal static class HeartbeatFormat
{
    public static Proto.Heartbeat Write(LinkHeartbeat heartbeat) => new()
    {
        HearsReceiver = heartbeat.HearsReceiver,
        Digest = heartbeat.Digest,
        WantsClaims = heartbeat.WantsClaims,
        Claims = heartbeat.Claims is { } claims ? Write(claims) : null,
        Missed = { heartbeat.Missed },
    };

    public static LinkHeartbeat Read(Proto.Heartbeat heartbeat) => new(heartbeat.HearsReceiver, heartbeat.Digest)
    {
        WantsClaims = heartbeat.WantsClaims,
        Claims = heartbeat.Claims is { } claims
            ? [.. claims.Groups.Zip(claims.Terms, (group, term) => new Claim(group, new Term(term)))]
            : null,
        Missed = heartbeat.Missed,
    };

    private static Proto.Claims Write(IReadOnlyList<Claim> claims) =>
        new() { Groups = { claims.Select(claim => claim.Group) }, Terms = { claims.Select(claim => claim.Term.Value) } };
}
