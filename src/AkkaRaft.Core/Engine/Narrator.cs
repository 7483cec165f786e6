using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Core.Messages;

namespace AkkaRaft.Core.Engine;

/// <summary>
/// Puts a server's decisions into words, and emits them as <see cref="Explanation"/> and <see cref="CommitAdvanced"/>. It decides
/// nothing, and changes no state. The words contain only names, indexes and terms.
/// </summary>
/// <remarks>Call each method before the decision changes the state, unless its summary says otherwise.</remarks>
internal sealed class Narrator(ServerState state)
{
    private string OwnLastEntry => Entry(state.Log.LastIndex, state.Log.LastTerm);

    /// <summary>Call this after a candidate has incremented its term.</summary>
    public void RequestsVotes(bool isPreVote)
    {
        if (state.OtherVoters.Any())
        {
            var what = isPreVote ? "pre-votes" : "votes";
            Say(ExplanationKind.Campaign, $"asks {string.Join(", ", state.OtherVoters)} for {what}: its own log ends at {OwnLastEntry}");
        }
    }

    /// <summary>Call this after the answer has been added to the votes.</summary>
    public void CountsVote(ServerId from, bool isPreVote, IReadOnlyDictionary<ServerId, bool> votes, VoteResult result)
    {
        // A server's own pre-vote is a formality: it is part of asking.
        if (isPreVote && from == state.Id)
        {
            return;
        }

        var vote = isPreVote ? "pre-vote" : "vote";
        var answer = from == state.Id ? "its own vote" : $"{from}'s {(votes[from] ? vote : $"refusal of a {vote}")}";
        var voters = state.Configuration.Members.Where(state.Configuration.IsVoter).ToList();
        var inFavor = voters.Count(voter => votes.GetValueOrDefault(voter));
        var majority = state.Configuration.IsJoint ? "majority of both the old and the new voters" : "majority";
        var outcome = result switch
        {
            VoteResult.Won => $"a {majority}",
            VoteResult.Lost => $"and a {majority} is out of reach",
            _ => $"not yet a {majority}",
        };
        Say(ExplanationKind.Tally, $"counts {answer}: {inFavor} of {voters.Count} in favor, {outcome}");
    }

    /// <summary>Explains the answer to a <see cref="RequestVote"/> or a <see cref="PreVote"/>. Without a refusal, it is granted.</summary>
    public void Answers(RaftMessage request, VoteRefusal? refusal)
    {
        var vote = request is PreVote ? "a pre-vote" : "its vote";
        var text = refusal is { } reason
            ? $"refuses {request.From} {vote}: {Because(reason, request)}"
            : $"grants {request.From} {vote}: {CompareLogs(request, "at least as up-to-date as")}";
        Say(ExplanationKind.Vote, text);
    }

    /// <summary>Explains why a request for a vote or a pre-vote gets no answer. It says nothing about any other message.</summary>
    public void Ignores(RaftMessage message, VoteRefusal reason)
    {
        if (message is RequestVote or PreVote)
        {
            Say(ExplanationKind.Vote, $"ignores {message.From}'s {NameOf(message)} of term {message.Term}: {Because(reason, message)}");
        }
    }

    public void RejectsFormerLeader(RaftMessage request) =>
        Say(ExplanationKind.Replication, $"rejects {request.From}'s {NameOf(request)}: {Because(VoteRefusal.StaleTerm, request)}");

    public void RejectsAppend(AppendEntries request)
    {
        var previous = request.PrevLogIndex;
        var found = previous > state.Log.LastIndex
            ? $"its own log ends at {OwnLastEntry}"
            : $"its own entry {previous} has term {state.Log.TermAt(previous)}";
        var expected = Entry(previous, request.PrevLogTerm);
        Say(ExplanationKind.Replication, $"rejects {request.From}'s {NameOf(request)} after {expected}: {found}");
    }

    public void DropsEntries(AppendEntries request, string why) => Say(
        ExplanationKind.Replication, $"drops {request.From}'s {Entries(request.Entries[0].Index, request.Entries[^1].Index)}: {why}");

    /// <summary>Call this after the leader has lowered a follower's nextIndex.</summary>
    public void BacksUp(AppendEntriesReply rejection, LogIndex from, LogIndex to) => Say(
        ExplanationKind.Replication,
        $"backs up nextIndex of {rejection.From} from {from} to {to}: their logs do not match at entry {rejection.RejectedIndex}");

    public void Truncates(LogEntry replacement) => Say(
        ExplanationKind.Replication,
        $"truncates {OwnEntriesFrom(replacement.Index)}: {state.Term.Leader}'s {Entry(replacement.Index, replacement.Term)} overwrites"
            + " the log from there");

    /// <summary>Names the uncommitted entries that are lost when a snapshot replaces the whole log.</summary>
    public void DiscardsLog(SnapshotMetadata snapshot)
    {
        if (state.SettledIndex < state.Log.LastIndex)
        {
            var last = Entry(snapshot.LastIncludedIndex, snapshot.LastIncludedTerm);
            var uncommitted = OwnEntriesFrom(state.SettledIndex.Next);
            Say(ExplanationKind.Replication, $"truncates {uncommitted}: a snapshot up to {last} replaces the log");
        }
    }

    public void Commits(LogIndex upTo) =>
        SayCommit(upTo, state.Term.Role == RaftRole.Leader ? "stored on a majority" : $"learned from the leader {state.Term.Leader}");

    public void CommitsSnapshot(LogIndex upTo) => SayCommit(upTo, "covered by a snapshot");

    public static string Entries(LogIndex first, LogIndex last) => first == last ? $"entry {first}" : $"entries {first} to {last}";

    private static string Entry(LogIndex index, Term term) => $"entry {index} (term {term})";

    private static string NameOf(RaftMessage message) =>
        message is AppendEntries { Carried.Count: 0 } ? "heartbeat" : message.GetType().Name;

    private static string LastEntryOf(RaftMessage request) => request switch
    {
        RequestVote vote => Entry(vote.LastLogIndex, vote.LastLogTerm),
        PreVote vote => Entry(vote.LastLogIndex, vote.LastLogTerm),
        _ => throw new ArgumentException($"{request.GetType().Name} does not ask for a vote.", nameof(request)),
    };

    /// <summary>Names this server, because "it" could mean the sender too.</summary>
    private string Because(VoteRefusal reason, RaftMessage request) => reason switch
    {
        VoteRefusal.StaleTerm => $"term {request.Term} is stale",
        VoteRefusal.AlreadyVoted when state.Term.VotedFor == state.Id => $"{state.Id} has already voted for itself",
        VoteRefusal.AlreadyVoted => $"{state.Id} has already voted for {state.Term.VotedFor}",
        VoteRefusal.TermHasLeader => $"{state.Term.Leader} has already won this term",
        VoteRefusal.OlderLog => CompareLogs(request, "less up-to-date than"),
        VoteRefusal.LiveLeader when state.Term.Leader == state.Id => $"{state.Id} is the leader, and has recently heard from a majority",
        VoteRefusal.LiveLeader => $"{state.Id} has recently heard from the leader {state.Term.Leader}",
        VoteRefusal.Lease => "a leader may still hold a read lease",
        VoteRefusal.NotAVoter when state.Configuration.Voters.IsEmpty => $"{state.Id} has no data, so it is not a voter",
        VoteRefusal.NotAVoter => $"{state.Id} is not a voter, because the list of members names another data directory for it",
        VoteRefusal.RestartGuard => $"{state.Id} has restarted, and cannot rule out that another member has a later log or term",
        VoteRefusal.StalledJournal => $"{state.Id}'s journal has stalled",
        VoteRefusal.WritingVote => $"{state.Id} is still writing its vote in the current term",
        VoteRefusal.OtherCluster => "the two are not in the same running cluster",
        VoteRefusal.Stopping => $"{state.Id} is stopping",
        _ => throw new ArgumentOutOfRangeException(nameof(reason)),
    };

    private string CompareLogs(RaftMessage request, string relation) =>
        $"{request.From}'s last {LastEntryOf(request)} is {relation} its own {OwnLastEntry}";

    private string OwnEntriesFrom(LogIndex first)
    {
        var firstTerm = state.Log.TermAt(first);
        var terms = firstTerm == state.Log.LastTerm ? $"term {firstTerm}" : $"terms {firstTerm} to {state.Log.LastTerm}";
        return $"{Entries(first, state.Log.LastIndex)} ({terms})";
    }

    private void SayCommit(LogIndex upTo, string reason)
    {
        if (upTo > state.Commits.CommitIndex)
        {
            state.Emit(new CommitAdvanced(state.CurrentTerm, state.Commits.CommitIndex.Next, upTo, reason));
        }
    }

    private void Say(ExplanationKind kind, string text) => state.Emit(new Explanation(state.CurrentTerm, kind, text));
}
