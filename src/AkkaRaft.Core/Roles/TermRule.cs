using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Core.Roles;

/// <summary>Raft paper, figure 2, "all servers": become a follower on a higher term, and reject messages from a lower one.</summary>
internal static class TermRule
{
    /// <summary>Returns whether the role should handle a message whose term is not the current one.</summary>
    public static bool Passes(RaftMessage message, RoleState role, ServerState state, RaftServer server)
    {
        if (message is PreVote)
        {
            // A pre-vote never changes our term, and is answered in any term.
            return true;
        }

        if (message.Term < state.CurrentTerm)
        {
            ReplyToEarlierTerm(message, state);
            return message is PreVoteReply;
        }

        if (message is RequestVote { LeadershipTransfer: false }
            && state.Options.CheckQuorum
            && (role.HasLiveLeader || state.MustHonorLease))
        {
            // A server with a live leader ignores disruptive candidates (dissertation, section 4.2.3).
            return false;
        }

        server.BecomeFollower(message.Term, message is AppendEntries or InstallSnapshot ? message.From : null);
        return true;
    }

    private static void ReplyToEarlierTerm(RaftMessage message, ServerState state)
    {
        var id = state.Id;
        var term = state.CurrentTerm;
        RaftMessage? reply = message switch
        {
            AppendEntries => new AppendEntriesReply(
                id, message.From, term, 0, false, LogIndex.Zero, LogIndex.Zero, LogIndex.Zero, Term.Zero),
            InstallSnapshot => new InstallSnapshotReply(id, message.From, term, LogIndex.Zero, 0, false, 0),
            RequestVote => new RequestVoteReply(id, message.From, term, false),
            _ => null,
        };
        if (reply is not null)
        {
            state.Post(reply);
        }
    }
}
