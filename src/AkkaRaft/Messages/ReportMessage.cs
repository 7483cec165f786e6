using Akka.Event;
using AkkaRaft.Core;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Messages;

/// <summary>A message about the health of a state machine, this server's or a peer's.</summary>
internal interface IMonitorMessage;

/// <summary>A part of the server that runs elsewhere reports that a lasting problem has begun or ended.</summary>
internal interface IProblemReport;

/// <summary>A member's report on its state machine.</summary>
internal sealed record ReportMessage(string ClusterId, StateReport Report) : IRaftWireMessage, IMonitorMessage, IDeadLetterSuppression
{
    /// <summary>The sender's token for its members. Empty if the state machine has no users.</summary>
    public Secret Token { get; init; }

    public Forwarding Route => new(ClusterId, Report.From, Report.To);
}
