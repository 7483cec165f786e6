namespace AkkaRaft.Core;

/// <summary>Which writes a read must see, and which server answers it.</summary>
public enum ReadConsistency
{
    /// <summary>Sees everything committed before the read started. The leader answers.</summary>
    Linearizable,

    /// <summary>Linearizable, but the receiving server answers, using a read index from the leader (dissertation, section 6.4).</summary>
    LinearizableLocal,

    /// <summary>May miss recent writes, but none older than a given age. The receiving server answers.</summary>
    Stale,

    /// <summary>Sees everything up to a given entry, such as the client's last write. The receiving server answers.</summary>
    AtIndex,

    /// <summary>Sees the receiving server's state, which may be arbitrarily old. Needs no leader or quorum.</summary>
    Local,
}
