namespace AkkaRaft.Node.Commands.Common;

/// <summary>What a command does in a region.</summary>
internal enum RegionScope
{
    /// <summary>The command is refused, because it needs the key-value store.</summary>
    Store,

    /// <summary>The command is refused, because the placement owns the members.</summary>
    Members,

    /// <summary>The command needs a group or an entity.</summary>
    OneGroup,

    /// <summary>The command works on one group, or else on each group of entities.</summary>
    EachGroup,

    /// <summary>The command works on the region as a whole, and refuses a group.</summary>
    WholeRegion,

    /// <summary>Like <see cref="WholeRegion"/>. Without a choice, the command works on each state machine and region of a host.</summary>
    WholeHost,
}
