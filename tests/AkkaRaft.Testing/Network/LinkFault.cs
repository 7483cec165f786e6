namespace AkkaRaft.Testing.Network;

/// <summary>What a network does to the bytes that one node sends another.</summary>
public enum LinkFaultKind
{
    /// <summary>Nothing.</summary>
    None,

    /// <summary>Bytes wait until the link heals, as they do when TCP retransmits them.</summary>
    Cut,

    /// <summary>Bytes are dropped silently. A connection that has lost bytes is reset when the link heals.</summary>
    Half,

    /// <summary>Bytes arrive late.</summary>
    Slow,
}

/// <summary>A fault of a link.</summary>
/// <param name="Kind">What happens to the bytes.</param>
/// <param name="Delay">How late they arrive, on a slow link.</param>
public readonly record struct LinkFault(LinkFaultKind Kind, TimeSpan Delay = default)
{
    public static readonly LinkFault Cut = new(LinkFaultKind.Cut);

    public static readonly LinkFault Half = new(LinkFaultKind.Half);

    public static LinkFault Slow(TimeSpan delay) => new(LinkFaultKind.Slow, delay);

    /// <inheritdoc />
    public override string ToString() =>
        Kind == LinkFaultKind.Slow ? $"slow by {Delay.TotalMilliseconds:0} ms" : Kind.ToString().ToLowerInvariant();
}
