using AkkaRaft.Client;
using AkkaRaft.Core;

namespace AkkaRaft;

/// <summary>An operator's requests: change the members or the leader, skip a poisoned entry, activate new rules.</summary>
public static class RaftAdministration
{
    /// <summary>Has another server lead, and returns when it does (dissertation, section 3.10). Proposals wait meanwhile.</summary>
    /// <param name="client">A client of the cluster.</param>
    /// <param name="target">Who is to lead; null for the voter that is placed best.</param>
    /// <param name="cancellationToken">Stops the waiting; leadership may then be transferred or not.</param>
    /// <exception cref="AdministrationRejectedException">Leadership was not transferred; the message says why.</exception>
    /// <exception cref="AdministrationIndeterminateException">No answer came.</exception>
    public static Task TransferLeadershipAsync(
        this RaftClient client, ServerId? target = null, CancellationToken cancellationToken = default)
    {
        var request = new Request(RequestKind.Transfer, Payload.None) { Message = id => new TransferRequest(null, id, target) };
        return client.AskAsync(request, cancellationToken);
    }

    /// <summary>
    /// Changes the members, all at once, and returns when the change is committed (dissertation, chapter 4). Before it begins, the leader
    /// makes sure that it reaches a new member, and that it belongs to no other cluster and has no other data.
    /// </summary>
    /// <param name="client">A client of the cluster.</param>
    /// <param name="changes">At least one.</param>
    /// <param name="cancellationToken">Stops the waiting; the change may then come into force or not.</param>
    /// <returns>The index of the configuration in the log.</returns>
    /// <exception cref="AdministrationRejectedException">Nothing has changed; the message says why.</exception>
    /// <exception cref="AdministrationIndeterminateException">The change may or may not come into force; a status tells.</exception>
    public static async Task<LogIndex> ChangeMembersAsync(
        this RaftClient client, IEnumerable<MemberChange> changes, CancellationToken cancellationToken = default)
    {
        MemberChange[] list = [.. changes];
        if (list.Length == 0)
        {
            throw new ArgumentException("At least one change is needed.", nameof(changes));
        }

        var request = new Request(RequestKind.Change, Payload.None) { Message = id => new ChangeMembersRequest(null, id, list) };
        var outcome = await client.AskAsync(request, cancellationToken).ConfigureAwait(false);
        return outcome.Index;
    }

    /// <summary>
    /// Adds a server that was started with <c>akka-raft.join = on</c>. It learns at first and votes as soon as it has caught up, of which
    /// this does not wait. Errors are those of <see cref="ChangeMembersAsync"/>.
    /// </summary>
    /// <param name="client">A client of the cluster.</param>
    /// <param name="id">The new member.</param>
    /// <param name="address">Where it is reached, such as <c>akka.tcp://raft@10.0.0.4:5001</c>.</param>
    /// <param name="asLearner">Whether it stays a learner until it is promoted.</param>
    /// <param name="cancellationToken">Stops the waiting.</param>
    public static Task<LogIndex> AddMemberAsync(
        this RaftClient client, ServerId id, string address, bool asLearner = false, CancellationToken cancellationToken = default) =>
        client.ChangeMembersAsync([new AddMember(id, address, 0, asLearner)], cancellationToken);

    /// <summary>
    /// Removes a member, be it the leader, a follower or a learner. Errors are those of <see cref="ChangeMembersAsync"/>.
    /// </summary>
    /// <param name="client">A client of the cluster.</param>
    /// <param name="id">The member.</param>
    /// <param name="cancellationToken">Stops the waiting.</param>
    public static Task<LogIndex> RemoveMemberAsync(
        this RaftClient client, ServerId id, CancellationToken cancellationToken = default) =>
        client.ChangeMembersAsync([new RemoveMember(id)], cancellationToken);

    /// <summary>
    /// Makes a learner a voter as soon as it has caught up. Errors are those of <see cref="ChangeMembersAsync"/>.
    /// </summary>
    /// <param name="client">A client of the cluster.</param>
    /// <param name="id">The learner.</param>
    /// <param name="cancellationToken">Stops the waiting.</param>
    public static Task<LogIndex> PromoteMemberAsync(
        this RaftClient client, ServerId id, CancellationToken cancellationToken = default) =>
        client.ChangeMembersAsync([new PromoteMember(id)], cancellationToken);

    /// <summary>
    /// Says that a member is reached at another address; it was started there with its data. Errors are those of <see
    /// cref="ChangeMembersAsync"/>.
    /// </summary>
    /// <param name="client">A client of the cluster.</param>
    /// <param name="id">The member.</param>
    /// <param name="address">Where it is reached from now on.</param>
    /// <param name="cancellationToken">Stops the waiting.</param>
    public static Task<LogIndex> MoveMemberAsync(
        this RaftClient client, ServerId id, string address, CancellationToken cancellationToken = default) =>
        client.ChangeMembersAsync([new MoveMember(id, address)], cancellationToken);

    /// <summary>
    /// Commits the decision to leave out an entry that the state machine cannot apply (<see cref="RaftStatus.StateMachineFailure"/>). The
    /// decision also holds in replays and for members that join later. Errors are those of <see cref="ChangeMembersAsync"/>.
    /// </summary>
    /// <param name="client">A client of the cluster.</param>
    /// <param name="index">The entry. Every member must have failed at it.</param>
    /// <param name="cancellationToken">Stops the waiting; the entry may still be skipped.</param>
    public static Task SkipEntryAsync(this RaftClient client, LogIndex index, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(index.Value, nameof(index));
        return DecideAsync(client, new SkipEntry(index), cancellationToken);
    }

    /// <summary>Activates a version of the state machine's rules. Errors are those of <see cref="ChangeMembersAsync"/>.</summary>
    /// <param name="client">A client of the cluster.</param>
    /// <param name="version">The version. Every member must support it (<see cref="IVersionedStateMachine.LatestRules"/>).</param>
    /// <param name="cancellationToken">Stops the waiting; the version may still be activated.</param>
    public static Task ActivateRulesAsync(this RaftClient client, int version, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(version);
        return DecideAsync(client, new ActivateRules(version), cancellationToken);
    }

    private static Task DecideAsync(RaftClient client, EntryPayload decision, CancellationToken cancellationToken) => client.AskAsync(
        new Request(RequestKind.Change, Payload.None) { Message = id => new DecideRequest(null, id, decision) }, cancellationToken);
}
