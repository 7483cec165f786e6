namespace AkkaRaft.Core.Links;

/// <summary>Claims and their digest. The digest is an XOR, so a change costs the same for any number of claims.</summary>
internal sealed class ClaimSet
{
    private readonly Dictionary<int, Term> _terms = [];

    public ulong Digest { get; private set; }

    public IEnumerable<Claim> All => _terms.Select(pair => new Claim(pair.Key, pair.Value)).OrderBy(claim => claim.Group);

    public bool Contains(Claim claim) => _terms.TryGetValue(claim.Group, out var term) && term == claim.Term;

    public void Add(Claim claim)
    {
        _terms.Add(claim.Group, claim.Term);
        Digest ^= HashOf(claim);
    }

    public void Remove(int group)
    {
        if (_terms.Remove(group, out var term))
        {
            Digest ^= HashOf(new Claim(group, term));
        }
    }

    // The generator mixes all bits. A weaker hash would let claims with small numbers cancel each other out.
    private static ulong HashOf(Claim claim) =>
        new SeededRandom(new SeededRandom((ulong)claim.Group).Next() + (ulong)claim.Term.Value).Next();
}
