using Akka.Event;

namespace AkkaRaft.Diagnostics;

/// <summary>Keeps Akka.Remote from repeating its lines about a node that is down, or about bad input, on the console.</summary>
internal sealed class RepeatedRemotingFilter : LogFilterBase
{
    private readonly RepeatedEntries _repeats = new();

    public override LogFilterType FilterType => LogFilterType.Content;

    public override LogFilterDecision ShouldKeepMessage(LogEvent content, string? expandedMessage = null) =>
        _repeats.IsRepeatedReconnect(content) || _repeats.IsRepeatedBadInput(content) ? LogFilterDecision.Drop : LogFilterDecision.Keep;
}
