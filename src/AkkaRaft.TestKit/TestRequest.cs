using AkkaRaft.Core;

namespace AkkaRaft.TestKit;

/// <summary>A command or a query that a test sent to one server, without any retry.</summary>
public sealed class TestRequest
{
    private readonly bool _isQuery;
    private volatile Outcome? _outcome;

    internal TestRequest(bool isQuery) => _isQuery = isQuery;

    /// <summary>Whether a reply has arrived.</summary>
    public bool IsAnswered => _outcome is not null;

    /// <summary>Whether the command is committed and applied, or the query answered. False until a reply arrives.</summary>
    public bool Succeeded => _outcome is { Failure: null } && (NoResultReason is null || !_isQuery);

    /// <summary>The command's log index, or the index at which the query ran. Zero if the request has not run.</summary>
    public LogIndex Index => _outcome?.Index ?? LogIndex.Zero;

    /// <summary>The state machine's result.</summary>
    public object? Result => _outcome?.Result;

    /// <summary>Why a request that has run has no result, or null. For example, a query has thrown, or the result is too large.</summary>
    public string? NoResultReason => _outcome?.NoResultReason;

    /// <summary>Why the request was rejected or has an unknown outcome, or null.</summary>
    public RequestFailure? Failure => _outcome?.Failure;

    internal void Succeed(LogIndex index, object? result) => _outcome = new Outcome(index, result, null);

    internal void EndWithoutResult(LogIndex index, string why) => _outcome = new Outcome(index, null, null, why);

    internal void Fail(RequestFailure failure) => _outcome = new Outcome(LogIndex.Zero, null, failure);

    private sealed record Outcome(LogIndex Index, object? Result, RequestFailure? Failure, string? NoResultReason = null);
}
