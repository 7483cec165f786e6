using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Core.Roles;

/// <summary>The rule that all servers apply to each message, before their role sees it (Raft paper, figure 2 and section 5.1).</summary>
internal static class TermRule
{
    /// <summary>Adopts a later term, and returns whether the role should handle the message.</summary>
    public static bool Passes(RaftMessage message, RoleState role, ServerState state, RaftServer server)
    {
        // Not in figure 2: a pre-vote changes no term, and a disruptive candidate is ignored.
        if (message is PreVote)
        {
            return true;
        }

        if (message is RequestVote request && role.WhyIgnore(request) is { } reason)
        {
            state.Narrator?.Ignores(request, reason);
            return false;
        }

        // If a request or a reply has a later term, adopt that term and become a follower.
        if (message.Term > state.CurrentTerm)
        {
            var leader = message is AppendEntries or InstallSnapshot ? message.From : (ServerId?)null;
            server.BecomeFollower(message.Term, leader);
        }

        return message.Term == state.CurrentTerm || MattersInEarlierTerm(message);
    }

    /// <summary>
    /// Whether a message of an earlier term needs the role. The role rejects these requests, so that their sender learns the current term.
    /// A voter grants a pre-vote without adopting its term, so that reply may have an earlier one. All other messages are stale.
    /// </summary>
    private static bool MattersInEarlierTerm(RaftMessage message) =>
        message is RequestVote or AppendEntries or InstallSnapshot or PreVoteReply;
}
