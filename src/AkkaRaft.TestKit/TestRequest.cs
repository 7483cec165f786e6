using AkkaRaft.Core;

namespace AkkaRaft.TestKit;

/// <summary>A command or a query that a test sent to one server, without any retry.</summary>
public sealed class TestRequest
{
    private volatile Outcome? _outcome;

    /// <summary>Whether a reply has arrived.</summary>
    public bool IsAnswered => _outcome is not null;

    /// <summary>Whether the command is committed and applied, or the query answered. False until a reply arrives.</summary>
    public bool Succeeded => _outcome is { Failure: null };

    /// <summary>The command's log index, or the index at which the query ran. Zero unless the request has succeeded.</summary>
    public LogIndex Index => _outcome?.Index ?? LogIndex.Zero;

    /// <summary>The state machine's result.</summary>
    public object? Result => _outcome?.Result;

    /// <summary>Why the request failed, or null if it has not failed.</summary>
    public RequestFailure? Failure => _outcome?.Failure;

    internal void Succeed(LogIndex index, object? result) => _outcome = new Outcome(index, result, null);

    internal void Fail(RequestFailure failure) => _outcome = new Outcome(LogIndex.Zero, null, failure);

    private sealed record Outcome(LogIndex Index, object? Result, RequestFailure? Failure);
}
