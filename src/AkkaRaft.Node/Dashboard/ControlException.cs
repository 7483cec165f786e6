using Microsoft.AspNetCore.Http;

namespace AkkaRaft.Node.Dashboard;

/// <summary>The dashboard refuses an action. The page gets the message and the HTTP status.</summary>
internal sealed class ControlException(string message, int status = StatusCodes.Status409Conflict) : Exception(message)
{
    public int Status => status;

    /// <summary>The line of the chronicle that already has this refusal, if it is that of a proposal.</summary>
    public long? Line { get; init; }
}
