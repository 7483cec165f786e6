namespace AkkaRaft.KeyValue.Messages;

/// <summary>The client picks a random positive id, so that it is unique across all histories of the cluster.</summary>
internal sealed record GrantLease(TimeSpan TimeToLive, long Id) : IKeyValueMessage;

internal sealed record KeepLeaseAlive(long Id) : IKeyValueMessage;

internal sealed record RevokeLease(long Id) : IKeyValueMessage;

internal sealed record GetLease(long Id) : IKeyValueMessage;

internal sealed record LeaseRenewed(bool Found, TimeSpan TimeToLive) : IKeyValueMessage;
