using System.Diagnostics;
using System.Runtime.Serialization;
using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;
using AkkaRaft.Core.Membership;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.StateMachines;

namespace AkkaRaft.Server;

/// <summary>What a leader does with writes: it queues them, validates those that are admitted, and proposes the valid ones.</summary>
internal sealed class LeaderWrites(
    ServerSetup setup, ServerContext server, StateMachineFactory stateMachines, PendingRequests pending, AccessControl access,
    MemberChanges members, ClientReads reads)
{
    /// <summary>How long the first commands of a new cluster wait for the activation of the latest version.</summary>
    private static readonly TimeSpan ActivationTimeout = TimeSpan.FromSeconds(1);

    /// <summary>The proposals that bypass the admission.</summary>
    private readonly List<PendingRequest> _unqueued = [];

    public FailingCallers FailingCallers { get; } = new(server);

    public static bool IsWrite(PendingRequest request) =>
        IsProposal(request) || IsDecision(request) || request.Message is TransferRequest or ChangeMembersRequest;

    /// <summary>Whether a write shares a proposal with the other entries of its batch.</summary>
    public static bool IsProposal(PendingRequest write) =>
        write.Entry is SessionCommand or Command or OpenSession or CloseSession or HandlerChange or HoldChange { IsHeld: false };

    /// <summary>Whether a write is a skip, an activation, a resync or a comparison.</summary>
    public static bool IsDecision(PendingRequest write) =>
        write.Entry is SkipEntry { Error: null } or ActivateVersion or Resync or CompareStates;

    /// <summary>Queues the proposals for <see cref="TakeProposals"/>. Returns the inputs for the other writes, which do not wait.</summary>
    public IReadOnlyList<RaftInput> Add(List<PendingRequest> writes)
    {
        var now = server.Now;
        List<RaftInput> inputs = [];
        foreach (var write in writes)
        {
            if (access.WhyLeaderDenies(write) is { } rejection)
            {
                pending.Reject(write, rejection);
            }
            else if (write.Message.Payload is not null && pending.IsAdmitting)
            {
                pending.Enqueue(write, now);
            }
            else if (IsProposal(write))
            {
                _unqueued.Add(write);
            }
            else
            {
                inputs.AddRange(InputsFor(write, now));
            }
        }

        return inputs;
    }

    /// <summary>Validates the proposals that may go on now, and returns null if there are none.</summary>
    /// <remarks>Commands and queries take turns in the admission, so this passes some queries on to <see cref="ClientReads"/>.</remarks>
    public ProposalBatch? TakeProposals()
    {
        if (_unqueued.Count == 0 && !pending.HasQueued)
        {
            return null;
        }

        var now = server.Now;
        List<ActivityContext> traces = [];
        List<Proposal> proposals = [];
        foreach (var request in Admitted(now))
        {
            var index = server.Protocol.LastLogIndex + (proposals.Count + 1);
            if (TryReject(request, index))
            {
                continue;
            }

            if (StartReplicationSpan((ProposeRequest)request.Message) is { } span)
            {
                request.Span = span;
                traces.Add(span.Context);
            }

            request.ProposedAt = now;
            var isLogin = access.IsLogin(request);
            proposals.Add(new Proposal(pending.Submit(request), EntryFor(request), request.IsForwarded) { IsLogin = isLogin });
        }

        return proposals.Count == 0 ? null : new ProposalBatch(new Propose(now, proposals), traces);
    }

    /// <summary>Returns the writes that have not reached the protocol, so that the next role can forward them.</summary>
    public List<PendingRequest> StepDown()
    {
        List<PendingRequest> writes = [.. members.Abandon(), .. pending.TakeQueuedCommands(), .. _unqueued];
        _unqueued.Clear();
        pending.OnSteppedDown();
        return writes;
    }

    /// <summary>The leader chooses a session's id, so that no client can guess that of another.</summary>
    private EntryPayload EntryFor(PendingRequest request) => access.EntryFor(request) switch
    {
        OpenSession open => open with { Id = new SessionId(setup.Hooks.NewId()) },

        // The client's default values have proved to be the leader's, and the log has those once.
        Command { Defaults: not null } command => command with { Defaults = null },
        SessionCommand { Command.Defaults: not null } entry => entry with { Command = entry.Command with { Defaults = null } },
        var entry => entry,
    };

    private IReadOnlyList<RaftInput> InputsFor(PendingRequest write, TimeSpan now)
    {
        switch (write.Message)
        {
            case ProposeRequest { Entry: CompareStates entry }:
                return [new Propose(now, [new Proposal(pending.Submit(write), entry, Forwarded: true)])];
            case ProposeRequest decision:
                return [new SubmitAdminEntry(now, pending.Submit(write), decision.Entry)];
            case TransferRequest transfer:
                var request = pending.Submit(write);
                return [new TransferLeadership(now, request, transfer.Target, write.IsForwarded) { IsOptional = transfer.IsOptional }];
            default:
                return members.Submit(write);
        }
    }

    /// <summary>Returns the proposals that bypass the admission, and the commands that it admits.</summary>
    /// <remarks>The result is lazy, so a command that the caller refuses makes room for the next one.</remarks>
    private IEnumerable<PendingRequest> Admitted(TimeSpan now)
    {
        var isAdmitting = pending.IsAdmitting;
        if (!isAdmitting)
        {
            _unqueued.InsertRange(0, pending.TakeQueuedCommands());
        }

        foreach (var request in _unqueued)
        {
            yield return request;
        }

        _unqueued.Clear();
        while (isAdmitting && pending.Admit(now, onlyQuery: false) is { } admitted)
        {
            if (admitted.Message is QueryRequest)
            {
                reads.OnAdmitted(admitted);
            }
            else
            {
                yield return admitted;
            }
        }
    }

    private Activity? StartReplicationSpan(ProposeRequest request) => RaftTracing.Read(request.TraceParent) is { } parent
        ? RaftTracing.Start("raft.replicate", ActivityKind.Server, parent, server.Diagnostics)
        : null;

    /// <summary>Answers a proposal that must stay out of the log, and returns whether it did.</summary>
    private bool TryReject(PendingRequest request, LogIndex index)
    {
        if (WhyRejected(request) is { } rejection)
        {
            pending.Reject(request, rejection);
            return true;
        }

        if (access.TryDenyWrite(request))
        {
            return true;
        }

        if (FailingCallers.WhyHeldBack(request, index) is { } why)
        {
            pending.Shed(request, why);
            return true;
        }

        return false;
    }

    /// <summary>Keeps commands that cannot be applied out of the log. The protocol rejects those that are too large.</summary>
    private Rejection? WhyRejected(PendingRequest request)
    {
        if (server.Failure is { } failure)
        {
            return Rejection.Of(RejectionReason.StateMachineHalted, failure.ToString());
        }

        var proposal = (ProposeRequest)request.Message;
        if (proposal.Entry is HoldChange && server.Protocol.Configuration.Format is < ClusterFormat.Holds and var format)
        {
            // A member may be unable to read the entry.
            return Rejection.Of(RejectionReason.InvalidChange, $"nothing is held, because the cluster has format {format}");
        }

        var command = proposal.Payload;
        if (command is null || command.Data.Length > setup.Settings.Protocol.MaxCommandBytes)
        {
            return null;
        }

        // The learners of a region's group are not in its first configuration, so the protocol cannot know that it must wait for them.
        if (setup.Replica?.WhyTooFewVoters() is { } tooFew)
        {
            return Rejection.Of(RejectionReason.LeaderNotReady, tooFew);
        }

        // A retry may only be asking for the result of a command that is already in the log.
        if (server.Protocol.OverloadedHandler is { } handler && !proposal.IsFromHandler && proposal.RetriedIn == Term.Zero)
        {
            return Rejection.Of(RejectionReason.EventBacklog, EventHandlerTable.WhyFull(handler, server));
        }

        try
        {
            request.Decoded = stateMachines.Decode(command, isCommand: true);
            return stateMachines.Accepts(request.Decoded).Reason is { } reason
                ? Rejection.Of(RejectionReason.InvalidCommand, FailureText.Shortened(reason))
                : WhyFormatForbids(request.Decoded) ?? WhyVersionForbids(request.Decoded);
        }
        catch (Exception cause) when (OutOfMemory.IsCauseOf(cause))
        {
            return Rejection.Of(RejectionReason.Overloaded, "the leader ran out of memory while reading the command");
        }
        catch (SerializationException cause) when (server.Protocol.HasMixedBuilds)
        {
            var why = $"the members run different builds, and that of the leader cannot read it: {FailureText.Of(cause)}";
            return Rejection.Of(RejectionReason.VersionNotActive, why);
        }
        catch (SerializationException cause)
        {
            var reason = cause is UnknownTypeException ? RejectionReason.InvalidCommand : RejectionReason.Unreadable;
            return Rejection.Of(reason, FailureText.Of(cause));
        }
        catch (Exception cause)
        {
            // This runs in the leader's actor, which must not stop because of a user's mistake.
            var why = $"checking {request.Decoded?.GetType()} failed: {cause.GetType()}: {FailureText.Of(cause)}";
            return Rejection.Of(RejectionReason.InvalidCommand, why);
        }
    }

    private Rejection? WhyFormatForbids(object command)
    {
        var format = server.Protocol.Configuration.Format;
        return stateMachines.Attached?.FormatFor(command) is { } needed && needed > format
            ? Rejection.Of(RejectionReason.InvalidCommand, $"it needs format {needed}, and the cluster has {format}: upgrade all members")
            : null;
    }

    private Rejection? WhyVersionForbids(object command)
    {
        // Clients must retry while a leader activates the latest version, or while a new leader finds out which version is active.
        var required = stateMachines.VersionFor(command);
        var state = server.Protocol.State;
        var active = state.StateMachineVersion;
        var isActivating = server.Protocol.IsActivatingVersion;
        var isNew = state.LastCommand == LogIndex.Zero && (isActivating || server.Now - server.RoleSince < ActivationTimeout);
        var awaitsActivation = isNew && setup.Settings.AutoActivateVersion && stateMachines.LatestVersion > active;
        if (awaitsActivation || (required > active && (isActivating || !server.Protocol.IsStateCurrent)))
        {
            return Rejection.Of(RejectionReason.LeaderNotReady);
        }

        if (required <= active)
        {
            return null;
        }

        var why = $"{command.GetType().Name} requires version {required} of the state machine, but version {active} is active";
        return Rejection.Of(RejectionReason.VersionNotActive, why);
    }
}

/// <summary>The proposals of one batch, and the traces of those that are sampled.</summary>
internal readonly record struct ProposalBatch(Propose Input, IReadOnlyList<ActivityContext> Traces);
