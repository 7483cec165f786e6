namespace AkkaRaft.Core.Leader;

/// <summary>Puts the leader's digest into the log before a handover.</summary>
internal interface IHandoverDigest
{
    /// <summary>Whether a handover must still wait for a digest.</summary>
    bool IsUrgent { get; }

    /// <summary>Whether commands could wait for a digest without anybody noticing.</summary>
    bool IsQuick { get; }

    /// <summary>Begins a comparison at once, for the next leader to check. Returns false if none is needed or possible.</summary>
    bool Hurry();
}
