using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Core.Admission;
using AkkaRaft.Core.Log;
using AkkaRaft.Messages;
using AkkaRaft.Wire;

namespace AkkaRaft.Client;

/// <summary>A request and its attempts. Only the client's actor modifies it.</summary>
internal sealed class Call(ClientRequest request, string? contactPath = null) : ICaller
{
    private readonly TaskCompletionSource<CallResult> _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ClientRequest Request => request;

    public string? ContactPath => contactPath;

    public Task<CallResult> Task => _completion.Task;

    /// <summary>The group that the call is for, if one actor sends the calls of many.</summary>
    public int Group { get; set; }

    /// <summary>The node that got the latest attempt, if one actor sends the calls of many groups.</summary>
    public uint Node { get; set; }

    /// <summary>The address that got the latest attempt, if the client has an actor of its own.</summary>
    public Address? Server { get; set; }

    /// <summary>The node that has relayed the latest attempt, or null.</summary>
    public Address? Gateway { get; set; }

    /// <summary>Runs once, on the client's actor, when the call has ended in any way.</summary>
    public Action? Ended { get; set; }

    /// <summary>The caller's token. It is set before the actor gets the call.</summary>
    public CancellationToken Cancellation { get; set; }

    /// <summary>What the client knows of callers like this one. It is set together with the token.</summary>
    public Patience? Patience { get; set; }

    /// <summary>Whether the server has been told that the call is canceled.</summary>
    public bool IsCancellationSent { get; set; }

    /// <summary>Replaces the client's timeout for this call.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>The token of a command's user.</summary>
    public Secret Token { get; init; }

    /// <summary>Whether the command is a login (see <see cref="IUserRequest.IsLogin"/>).</summary>
    public bool IsLogin { get; init; }

    /// <summary>A hash of the entity or the caller, if the client acts for many. Each gets an equal share under overload.</summary>
    public int Flow { get; set; }

    /// <summary>The queue of a command or a query; null for any other request.</summary>
    public RequestQueue<Call>? Queue { get; set; }

    /// <summary>The call's place in <see cref="Queue"/>. It keeps its room between attempts, so a retry adds no load.</summary>
    public Ticket<Call>? Ticket { get; set; }

    /// <summary>Whether the call has timed out, but keeps its room because its bytes may still be on their way.</summary>
    public bool IsLate { get; set; }

    public long Id { get; set; }

    public TimeSpan AskedAt { get; set; }

    public TimeSpan Deadline { get; set; }

    /// <summary>The latest attempt.</summary>
    public Attempt Attempt { get; private set; }

    /// <summary>When the client last asked whether the server has the latest attempt, or null.</summary>
    public TimeSpan? CheckedAt { get; set; }

    /// <summary>When the client sent the first probe that the leader of the latest attempt has not answered, or null.</summary>
    public TimeSpan? ProbedAt { get; set; }

    /// <summary>How many attempts a server has reported as lost.</summary>
    public int Losses { get; set; }

    public Backoff Backoff { get; set; }

    public SessionSlot? InSession { get; set; }

    public Rejection? Rejection { get; set; }

    public bool WaitsAtServer { get; set; }

    /// <summary>When the first server began to hold this blocking query.</summary>
    public TimeSpan? WaitingSince { get; set; }

    /// <summary>Whether an earlier attempt may be in the log. If so, a retry is safe only in the same session.</summary>
    public bool MayBeInLog { get; set; }

    public bool IsDone => Task.IsCompleted;

    /// <summary>
    /// Whether the caller no longer waits. A canceled call is not sent again. An attempt that is in progress stays pending, because a
    /// client notices a dead server only by its unanswered calls.
    /// </summary>
    public bool IsCanceled => Cancellation.IsCancellationRequested;

    public TimeSpan? GivesUpAt => AskedAt + Patience?.Of(Cancellation);

    /// <summary>The user's command or query, or null for any other request.</summary>
    public Command? Payload => request.Payload;

    public bool IsCommand => request is ProposeRequest { Entry: Command };

    public bool IsBackupPart => Payload is { SerializerId: RaftMessageSerializer.Id, Manifest: RaftMessageSerializer.ReadBackupManifest };

    public bool IsOpening => request is ProposeRequest { Entry: OpenSession };

    public bool NeedsLeader => request switch
    {
        SaltRequest => contactPath is null,
        ServerRequest or QueryRequest { Consistency.IsLocal: true } => false,
        _ => true,
    };

    public bool IsRepeatable => InSession is not null || request is QueryRequest or ServerRequest || IsOpening || IsLogin;

    /// <summary>Records that the call is sent to a path, or to the leader if the path is null.</summary>
    public void BeginAttempt(TimeSpan now, string? path, KnownLeader leader)
    {
        Attempt = new Attempt(Attempt.Count + 1, now, path, leader.Id, leader.Term, leader.History);
        WaitsAtServer = false;
        CheckedAt = null;
        ProbedAt = null;
    }

    public void Succeed(CallResult outcome)
    {
        _completion.TrySetResult(outcome);
        End();
    }

    /// <summary>Fails the call, or cancels it if the cause is null or its caller no longer waits.</summary>
    public void Fail(Exception? cause)
    {
        if (cause is null || IsCanceled)
        {
            _completion.TrySetCanceled(Cancellation);
        }
        else
        {
            _completion.TrySetException(cause);
        }

        End();
    }

    public void LeaveSession()
    {
        InSession?.Session.Acknowledge(InSession.Value.Sequence);
        InSession = null;
    }

    private void End()
    {
        LeaveSession();
        if (!IsLate)
        {
            Ticket?.Release();
        }

        Ended?.Invoke();
        Ended = null;
    }
}

/// <summary>One sending of a call, with the leader, its term and its history at that time. <c>SentTo</c> is null for the leader.</summary>
internal readonly record struct Attempt(int Count, TimeSpan SentAt, string? SentTo, ServerId? Leader, Term Term, long History);

/// <summary>The pause before the next attempt, and when it ends.</summary>
internal readonly record struct Backoff(TimeSpan Delay, TimeSpan Until);

/// <summary>A command's sequence number in its session.</summary>
internal readonly record struct SessionSlot(ClientSession Session, long Sequence);

internal sealed record CallResult(LogIndex Index, Payload? Result, RequestDiagnostics Diagnostics, StatusAnswer? Status = null);
