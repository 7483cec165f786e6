using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Messages;
using AkkaRaft.Settings;

namespace AkkaRaft;

/// <summary>Administrative operations: change members, transfer leadership, skip a failed entry, activate a new version.</summary>
public static class RaftAdministration
{
    /// <summary>Transfers leadership and waits for the new leader (dissertation, section 3.10). Proposals wait meanwhile.</summary>
    /// <param name="client">A client of the cluster.</param>
    /// <param name="target">The new leader; null to pick the best voter.</param>
    /// <param name="cancellationToken">Cancels the wait. The transfer may still happen.</param>
    /// <exception cref="AdministrationRejectedException">Leadership was not transferred; the message says why.</exception>
    /// <exception cref="AdministrationIndeterminateException">The outcome is unknown.</exception>
    public static Task TransferLeadershipAsync(
        this RaftClient client, ServerId? target = null, CancellationToken cancellationToken = default) =>
        client.CallAsync(new TransferRequest(target), cancellationToken);

    /// <summary>
    /// Changes the membership atomically and waits for the commit (dissertation, chapter 4). The leader first checks that each new member
    /// is reachable, belongs to no other cluster and has no other data.
    /// </summary>
    /// <param name="client">A client of the cluster.</param>
    /// <param name="changes">One or more changes.</param>
    /// <param name="cancellationToken">Cancels the wait. The change may still take effect.</param>
    /// <returns>The index of the configuration in the log.</returns>
    /// <exception cref="AdministrationRejectedException">Nothing has changed; the message says why.</exception>
    /// <exception cref="AdministrationIndeterminateException">The outcome is unknown. Check the status.</exception>
    public static async Task<LogIndex> ChangeMembersAsync(
        this RaftClient client, IEnumerable<MemberChange> changes, CancellationToken cancellationToken = default)
    {
        MemberChange[] list = [.. changes.Select(change => WithPath(change, client.StateMachine))];
        if (list.Length == 0)
        {
            throw new ArgumentException("At least one change is needed.", nameof(changes));
        }

        return (await client.CallAsync(new ChangeMembersRequest(list), cancellationToken).ConfigureAwait(false)).Index;
    }

    /// <summary>
    /// Adds a server that was started with <c>akka-raft.join = on</c>. It joins as a learner and becomes a voter once it has caught up;
    /// this method does not wait for that. Throws like <see cref="ChangeMembersAsync"/>.
    /// </summary>
    /// <param name="client">A client of the cluster.</param>
    /// <param name="id">The new member.</param>
    /// <param name="address">Its address, such as <c>akka.tcp://raft@10.0.0.4:5001</c>.</param>
    /// <param name="asLearner">Whether it stays a learner until it is promoted.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public static Task<LogIndex> AddMemberAsync(
        this RaftClient client, ServerId id, string address, bool asLearner = false, CancellationToken cancellationToken = default) =>
        client.ChangeMembersAsync([new AddMember(id, address, 0, asLearner)], cancellationToken);

    /// <summary>Removes any member, including the leader. Throws like <see cref="ChangeMembersAsync"/>.</summary>
    public static Task<LogIndex> RemoveMemberAsync(
        this RaftClient client, ServerId id, CancellationToken cancellationToken = default) =>
        client.ChangeMembersAsync([new RemoveMember(id)], cancellationToken);

    /// <summary>Makes a learner a voter once it has caught up. Throws like <see cref="ChangeMembersAsync"/>.</summary>
    public static Task<LogIndex> PromoteMemberAsync(
        this RaftClient client, ServerId id, CancellationToken cancellationToken = default) =>
        client.ChangeMembersAsync([new PromoteMember(id)], cancellationToken);

    /// <summary>
    /// Changes a member's address. First start the member at the new address, with its data. Throws like <see cref="ChangeMembersAsync"/>.
    /// </summary>
    public static Task<LogIndex> UpdateMemberAsync(
        this RaftClient client, ServerId id, string address, CancellationToken cancellationToken = default) =>
        client.ChangeMembersAsync([new UpdateMember(id, address)], cancellationToken);

    /// <summary>
    /// Makes all servers skip an entry that the state machine cannot apply (<see cref="RaftStatus.StateMachineFailure"/>). Replays and
    /// members that join later also skip the entry. If it is a digest, the servers keep the leader's changed state. Throws like
    /// <see cref="ChangeMembersAsync"/>.
    /// </summary>
    /// <param name="client">A client of the cluster.</param>
    /// <param name="index">The entry's index. Every member must answer, and none may have applied this entry.</param>
    /// <param name="cancellationToken">Cancels the wait; the entry may still be skipped.</param>
    public static Task SkipEntryAsync(this RaftClient client, LogIndex index, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(index.Value, nameof(index));
        return client.CallAsync(new ProposeRequest(new SkipEntry(index)), cancellationToken);
    }

    /// <summary>
    /// Like <see cref="SkipEntryAsync"/>, and also skips each later entry that is in the log now and fails with the same type of exception.
    /// That includes commands that clients have seen succeed. The servers get to those entries after the task has completed.
    /// </summary>
    /// <param name="client">A client of the cluster.</param>
    /// <param name="first">The entry at which the state machine has halted.</param>
    /// <param name="cancellationToken">Cancels the wait; the entries may still be skipped.</param>
    public static Task SkipEntriesAsync(this RaftClient client, LogIndex first, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(first.Value, nameof(first));
        return client.CallAsync(new ProposeRequest(new SkipEntry(first) { Covers = "" }), cancellationToken);
    }

    /// <summary>
    /// Lets the servers that have diverged (<see cref="RaftStatus.Divergence"/>) drop their states, and take the leader's. They do so after
    /// the task has completed. Throws like <see cref="ChangeMembersAsync"/>.
    /// </summary>
    /// <param name="client">A client of the cluster.</param>
    /// <param name="cancellationToken">Cancels the wait; the servers may still take the leader's state.</param>
    public static Task ResyncAsync(this RaftClient client, CancellationToken cancellationToken = default) =>
        client.CallAsync(new ProposeRequest(Resync.Instance), cancellationToken);

    /// <summary>Activates a version of the state machine. Throws like <see cref="ChangeMembersAsync"/>.</summary>
    /// <param name="client">A client of the cluster.</param>
    /// <param name="version">The version. Every member must support it.</param>
    /// <param name="cancellationToken">Cancels the wait; the version may still be activated.</param>
    public static Task ActivateVersionAsync(this RaftClient client, int version, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(version);
        return client.CallAsync(new ProposeRequest(new ActivateVersion(version)), cancellationToken);
    }

    /// <summary>Makes all servers compute a digest at one entry, and returns its index. Their status shows the digest soon after.</summary>
    internal static async Task<LogIndex> CompareStatesAsync(this RaftClient client, CancellationToken cancellationToken = default) =>
        (await client.CallAsync(new ProposeRequest(CompareStates.Instance), cancellationToken).ConfigureAwait(false)).Index;

    private static MemberChange WithPath(MemberChange change, string? name) => change switch
    {
        AddMember add => add with { Address = NamedSettings.WithPath(add.Address, name) },
        UpdateMember move => move with { Address = NamedSettings.WithPath(move.Address, name) },
        _ => change,
    };
}
