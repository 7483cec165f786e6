using AkkaRaft.Core;

namespace AkkaRaft.Simulation;

/// <summary>What has reached a state machine since it stopped at an entry.</summary>
/// <param name="index">The entry.</param>
/// <param name="act">The command that threw, or null if the state machine waits to be restored.</param>
/// <param name="since">When it stopped.</param>
internal sealed class HeldWork(LogIndex index, Act? act, long since)
{
    public LogIndex Index => index;

    public Act? Act => act;

    public long Since => since;

    public bool CanContinue { get; set; } = act is not null;

    public List<RaftEffect> Effects { get; } = [];
}
