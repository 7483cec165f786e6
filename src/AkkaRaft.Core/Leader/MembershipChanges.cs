using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;

namespace AkkaRaft.Core.Leader;

/// <summary>Chooses the leader's next configuration: one change at a time, by joint consensus (dissertation, chapter 4).</summary>
internal sealed class MembershipChanges(
    ServerState state, ProgressTracker progress, LeadershipTransfers transfers, ProposalTracker proposals)
{
    private IRequest? _request;

    private bool MayChange =>
        proposals.HasCommittedInItsTerm && !state.IsChangingMembers && transfers.Current is null && !state.Writes.DiskIsFull;

    public ClusterConfiguration? Accept(ChangeMembers change)
    {
        if (!proposals.HasCommittedInItsTerm)
        {
            state.Reject(change.Request, RejectionReason.LeaderNotReady);
        }
        else if (state.IsChangingMembers || transfers.Current is not null)
        {
            var what = transfers.Current is null
                ? $"the change to {state.Configuration} is not complete"
                : "a leadership transfer is in progress";
            state.Reject(change.Request, RejectionReason.ChangeInProgress, what);
        }
        else if (state.Writes.DiskIsFull)
        {
            state.Reject(change.Request, RejectionReason.DiskFull);
        }
        else if (ConfigurationChanger.Apply(state.Configuration, change.Changes, out var why) is not { } target
            || (!target.Voters.SequenceEqual(state.Configuration.Voters) && !HasQuorum(target, out why)))
        {
            state.Reject(change.Request, RejectionReason.InvalidChange, why);
        }
        else
        {
            return ConfigurationChanger.StepTowards(state.Configuration, target);
        }

        return null;
    }

    public LogEntry EntryOf(ClusterConfiguration configuration, IRequest? request)
    {
        var entry = new LogEntry(state.Log.LastIndex.Next, state.CurrentTerm, new ConfigurationChange(configuration));

        // A change of voters is complete only when C-new commits, so its request waits for that entry.
        _request = configuration.IsJoint ? request : null;
        proposals.Track(entry, configuration.IsJoint ? null : request);
        return entry;
    }

    /// <summary>Creates the C-new entry, even on a full disk, because staying in joint consensus reduces availability.</summary>
    public LogEntry EntryAfterJoint() => EntryOf(ConfigurationChanger.Leave(state.Configuration), _request);

    /// <summary>Promotes a learner if its last catch-up round took less than an election timeout (dissertation, section 4.2.1).</summary>
    public ClusterConfiguration? PromoteIfCaughtUp(Progress peer)
    {
        if (peer.MatchIndex < peer.CatchUp.UpTo)
        {
            return null;
        }

        var hasCaughtUp = peer.CatchUp.UpTo > LogIndex.Zero && state.Now - peer.CatchUp.Since < state.Options.ElectionTimeoutMin;
        if (hasCaughtUp && MayChange)
        {
            return ConfigurationChanger.StepTowards(state.Configuration, ConfigurationChanger.Promote(state.Configuration, peer.Id));
        }

        peer.CatchUp = new CatchUpRound(state.Log.LastIndex, state.Now);
        return null;
    }

    /// <summary>
    /// Finds a member that lost its data, and returns a configuration that readmits it as a learner. Returns null if there is no such
    /// member, or if a process with the member's old data directory is still responding.
    /// </summary>
    public ClusterConfiguration? Readmission()
    {
        if (!MayChange)
        {
            return null;
        }

        foreach (var (member, incarnation) in state.History.UnadmittedMembers)
        {
            if (progress.Of(member) is { } peer && progress.IsSilent(peer))
            {
                var target = ConfigurationChanger.Readmit(state.Configuration, member, incarnation);
                return HasQuorum(target, out _) ? ConfigurationChanger.StepTowards(state.Configuration, target) : null;
            }
        }

        return null;
    }

    /// <summary>
    /// After a restore, returns the configuration with the new history id. Returns null if the configuration already has that id or is
    /// joint.
    /// </summary>
    public ClusterConfiguration? WithCurrentHistory() => state.Configuration.History == state.History.Id || state.Configuration.IsJoint
        ? null
        : state.Configuration with { History = state.History.Id, IsRestored = true, Origin = state.Configuration.FirstHistory };

    /// <summary>Returns the configuration with a later <see cref="ClusterFormat"/> if every member reads that, or null.</summary>
    /// <remarks>No member can be added between this check and its entry, because both are changes of the configuration.</remarks>
    public ClusterConfiguration? WithLaterFormat()
    {
        if (state.Configuration.Format >= state.MaxFormat || !MayChange)
        {
            return null;
        }

        // A silent member may be on its way back to its former build.
        var common = progress.Peers.Select(peer => progress.IsResponsive(peer) ? peer.Contact.LatestFormat : 0)
            .Append(state.MaxFormat)
            .Min();
        return common > state.Configuration.Format ? state.Configuration with { Format = common } : null;
    }

    public void Abandon()
    {
        if (_request is { } change)
        {
            state.ReportIndeterminate(change);
        }
    }

    private bool HasQuorum(ClusterConfiguration target, out string why)
    {
        var unresponsive = target.Voters
            .Where(id => id != state.Id && !(progress.Of(id) is { } peer && progress.IsResponsive(peer)))
            .ToList();
        why = $"the new configuration would have no quorum, because {string.Join(", ", unresponsive)} cannot be reached";
        return target.Voters.Length - unresponsive.Count >= Quorum.Majority(target.Voters.Length);
    }
}
