using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Links;

namespace AkkaRaft.Sharding.Wire;

/// <summary>Converts the part of a beat that the protocol knows.</summary>
internal static class BeatFormat
{
    public static Proto.Beat Write(LinkBeat beat) => new()
    {
        HearsReceiver = beat.HearsReceiver,
        Digest = beat.Digest,
        WantsClaims = beat.WantsClaims,
        Claims = beat.Claims is { } claims ? Write(claims) : null,
        Missed = { beat.Missed },
    };

    public static LinkBeat Read(Proto.Beat beat) => new(beat.HearsReceiver, beat.Digest)
    {
        WantsClaims = beat.WantsClaims,
        Claims = beat.Claims is { } claims ? [.. claims.Groups.Zip(claims.Terms, (group, term) => new Claim(group, new Term(term)))] : null,
        Missed = beat.Missed,
    };

    private static Proto.Claims Write(IReadOnlyList<Claim> claims) =>
        new() { Groups = { claims.Select(claim => claim.Group) }, Terms = { claims.Select(claim => claim.Term.Value) } };
}
