namespace AkkaRaft.EndToEnd.Throwing;

/// <summary>What a host has read from its own replicas. It includes each command that was acknowledged before <c>Begun</c>.</summary>
internal sealed record HostReport(DateTimeOffset Begun, bool IsResting, IReadOnlyList<GroupReport> Groups, IReadOnlyList<Account> Accounts);

internal sealed record GroupReport(int Number, IReadOnlyList<int> Callers, string Server, bool Leads, long Events, long Timers);
