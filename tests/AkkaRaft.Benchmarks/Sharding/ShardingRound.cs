namespace AkkaRaft.Benchmarks.Sharding;

/// <summary>One killed host, which was the Raft leader and hosted the entity.</summary>
/// <param name="HadCoordinator">Whether it was also the oldest member, which runs the shard coordinator.</param>
/// <param name="Raft">From the kill to the first committed command.</param>
/// <param name="Entity">From the kill to the entity's first answer.</param>
internal sealed record ShardingRound(bool HadCoordinator, TimeSpan Raft, TimeSpan Entity);
