using AkkaRaft.Core;

namespace AkkaRaft.Client;

/// <summary>What a client makes of a rejection: whether to retry, and how to explain it.</summary>
internal static class Rejections
{
    public const string WhyNoLeader =
        "An election is in progress, a majority of the members is unreachable, or the members have restarted and wait for a missing one";

    public static bool IsFinal(this Rejection rejection) => rejection.Reason
        is RejectionReason.TooLarge or RejectionReason.Unreadable or RejectionReason.InvalidChange or RejectionReason.InvalidCommand
            or RejectionReason.StateMachineHalted or RejectionReason.TransferFailed or RejectionReason.CommandFailed
            or RejectionReason.EventBacklog or RejectionReason.VersionNotActive;

    public static bool MeansNotLeader(this Rejection rejection) => rejection.Reason
        is RejectionReason.NoLeaderKnown or RejectionReason.NotLeader or RejectionReason.NotAMember or RejectionReason.ShuttingDown
        or RejectionReason.Unhealthy or RejectionReason.OtherHistory;

    public static Rejection Explain(this Rejection rejected, ServerId server)
    {
        var words = rejected.Reason switch
        {
            RejectionReason.NoLeaderKnown =>
                $"{server} has no leader. {WhyNoLeader}",
            RejectionReason.NotLeader => $"{server} is not the leader. The leadership may be changing, so try again",
            RejectionReason.Overloaded =>
                $"{server} is overloaded. Reduce the load, and check that its followers and its state machine keep up",
            RejectionReason.TooLarge =>
                $"the request is too large for {server}. Split it, or raise akka-raft.max-command-size on all servers and clients. "
                + "If the limit is set to auto, raise akka.remote.dot-netty.tcp.maximum-frame-size",
            RejectionReason.Unreadable =>
                $"the request is unreadable on {server}. Servers and clients need the same type and the same serializer",
            RejectionReason.NotAMember =>
                $"{server} does not belong to the cluster, or waits for it to form. Ask a member, or try again",
            RejectionReason.ShuttingDown => $"{server} is not running",
            RejectionReason.LeaderNotReady when rejected.Detail is not null => $"{server} leads, but is not ready yet",
            RejectionReason.LeaderNotReady => $"{server} has just become leader, and is not ready yet. Try again in a moment",
            RejectionReason.ChangeInProgress => "another administrative operation must finish first",
            RejectionReason.InvalidChange => "it is not allowed",
            RejectionReason.MemberUnresponsive => "the new member does not respond",
            RejectionReason.InvalidCommand => "the state machine cannot apply it",
            RejectionReason.StateMachineHalted => "the state machine cannot apply an earlier command",
            RejectionReason.TransferFailed => $"{server} could not transfer leadership",
            RejectionReason.DiskFull =>
                $"the disk of {server} is full, so it serves only reads. Free some space, or lower akka-raft.min-free-disk",
            RejectionReason.NotCaughtUp =>
                $"{server} has not applied the requested index yet. Try again, or ask the leader or another server",
            RejectionReason.SessionExpired =>
                "the client's session has expired. Raise akka-raft.client.session-timeout if clients are idle for long periods",
            RejectionReason.WrongCluster =>
                $"{server} belongs to another cluster. Correct the contact points or akka-raft.client.cluster-id",
            RejectionReason.Unhealthy => $"{server} is unhealthy. Ask another server",
            RejectionReason.OtherHistory =>
                $"{server} belongs to another history. A client follows only a restore or a recovery, and only once its history is gone",
            RejectionReason.CommandFailed => "the state machine threw an exception, so the command had no effect",
            RejectionReason.VersionNotActive =>
                "the state machine cannot apply it yet. Try again when all servers run the new build, and its version is active",
            RejectionReason.EventBacklog =>
                "an event handler is too far behind. Fix, release or remove it, skip its event, or raise akka-raft.max-event-backlog",
            _ => $"{server} gave a reason that this version does not know ({(int)rejected.Reason})",
        };
        return rejected.Explain(words);
    }

    /// <summary>Explains why a client or a proxy refuses the history that has replaced its own.</summary>
    public static string WhyNotFollowed(string server, long history, long own) =>
        $"{server} does not have the data that this client has used: its history ({history:x}) was neither restored nor recovered from the"
        + $" client's ({own:x}). Start the servers on their former data directories, or restore a backup of them. To use the servers as"
        + " they are, restart this client's process";

    public static Rejection Explain(this Rejection rejected, string words) =>
        rejected with { Explanation = rejected.Detail is { } detail ? $"{words} ({detail})" : words };
}
