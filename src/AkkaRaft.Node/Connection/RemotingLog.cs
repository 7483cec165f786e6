using System.Text.RegularExpressions;
using Akka.Event;
using AkkaRaft.Diagnostics;

namespace AkkaRaft.Node.Connection;

/// <summary>Filters out Akka.Remote's log lines about lost connections, which the server reports itself, and repeated ones.</summary>
internal static partial class RemotingLog
{
    public static LogFilterSetup Filter() =>
        new LogFilterBuilder().ExcludeMessageRegex(LostNodes()).Add(new RepeatedRemotingFilter()).Build();

    // Matched against the whole log line.
    [GeneratedRegex(
        @"\] (AssociationError \[|Association with remote system .* has failed"
        + @"|Association to .* (is reported as quarantined|having UID \[-1\])"
        + @"|Tried to associate with unreachable|Quarantined address .* is still unreachable|Removing receive buffers|Disassociated)",
        RegexOptions.Singleline)]
    private static partial Regex LostNodes();
}
