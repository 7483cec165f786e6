using AkkaRaft.Wire;

namespace AkkaRaft.Sharding;

/// <summary>One page of <see cref="RaftRegion.ListAsync"/>.</summary>
/// <param name="Ids">The ids, in ordinal order.</param>
/// <param name="Next">Pass it as <c>after</c> to get the next page. Null on the last page.</param>
public sealed record EntityPage(IReadOnlyList<string> Ids, string? Next) : IPipedResult;
