using AkkaRaft.Core.Engine;

namespace AkkaRaft.Core.Log;

/// <summary>Finds the request that waits for a committed entry. Only a leader has such requests.</summary>
internal interface IProposers
{
    IRequest? RemoveRequest(LogEntry entry);
}
