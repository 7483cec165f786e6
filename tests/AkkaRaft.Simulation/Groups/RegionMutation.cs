namespace AkkaRaft.Simulation;

/// <summary>A part of a region's rules that a run leaves out, to show that the checks would notice.</summary>
public enum RegionMutation
{
    None,

    /// <summary>A follower is not notified that a live node has stopped leading its group.</summary>
    IgnoresLeaderGone,

    /// <summary>A sleeping leader is not notified that a member does not follow it.</summary>
    IgnoresLeaderMissed,

    /// <summary>Groups are not notified that a link has gone down.</summary>
    IgnoresLinkDown,

    /// <summary>A node does not tell the others that its disk is full.</summary>
    HidesTrouble,

    /// <summary>A node does not report replicas that make no progress.</summary>
    HidesStuck,

    /// <summary>A node does not say that a stuck replica is damaged, so it is never rebuilt on that node.</summary>
    HidesDamage,

    /// <summary>Every node claims to support all rules.</summary>
    HidesVersion,

    /// <summary>A replica counts as caught up as soon as it has a leader.</summary>
    HidesLag,

    /// <summary>The placement forgets that an operator has removed a node, once that node has been silent for a long time.</summary>
    ForgetsRemoval,

    /// <summary>A leader reports a move as complete as soon as it learns of it.</summary>
    EndsMovesEarly,

    /// <summary>A leader takes its group's generation from its own placement, without committing it.</summary>
    SkipsGeneration,

    /// <summary>After a cold start, replicas vote without waiting for the other voters.</summary>
    VotesAtColdStart,

    /// <summary>A node does not tell its replicas that its journal has cut off a write.</summary>
    ForgetsCut,
}
