using AkkaRaft.Core;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Diagnostics;

/// <summary>Stops a server whose state machine has thrown at an entry that a majority has applied.</summary>
internal sealed class ApplyFailedException(EntryFailure failure)
    : Exception($"the state machine failed at entry {failure.Index}: {failure.Description}", failure.Cause)
{
    public LogIndex Index => failure.Index;
}
