using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.Diagnostics;

namespace AkkaRaft.TestKit;

/// <summary>
/// The exceptions of the state machine and of event handlers. A server survives them, and often has nobody to tell, so the kit must. An
/// exception counts once, although each server, each replay and each retry throws it again. Thread-safe.
/// </summary>
internal sealed class ThrownExceptions
{
    private readonly Lock _lock = new();
    private readonly HashSet<string> _seen = [];
    private readonly List<Thrown> _unexpected = [];
    private readonly List<Type> _allowed = [];

    /// <summary>Records an exception at an entry. Returns false if it is a repeat.</summary>
    public bool AddOfEntry(ServerId server, LogEntry entry, Exception cause) =>
        Add($"entry {entry.Term} {entry.Index}", new Thrown($"Entry {entry.Index} has thrown on {server}", cause, IsOfEntry: true));

    /// <summary>Records an exception of an event handler. Returns false if it is a repeat.</summary>
    public bool AddOfHandler(string handler, long position, Exception cause) => Add(
        $"handler {handler} {position}",
        new Thrown($"The event handler '{handler}' has thrown at event {position}", cause, IsOfEntry: false));

    public void Allow(Type type)
    {
        lock (_lock)
        {
            _allowed.Add(type);
        }
    }

    /// <summary>Returns the oldest exception of a type that the spec has not expected yet, or null. It now counts as expected.</summary>
    public TException? Expect<TException>()
        where TException : Exception => (TException?)Take(thrown => thrown.Cause is TException);

    /// <summary>Counts a command's exception as expected. The spec has received this failure, so it is the spec's to judge.</summary>
    public void Expect(CommandFailedException received)
    {
        var error = $"{received.ExceptionType}: {received.ExceptionMessage}";
        Take(thrown => thrown.IsOfEntry && CommandFailedException.ErrorOf(thrown.Cause) == error);
    }

    /// <exception cref="RaftTestException">The spec has neither expected nor allowed an exception.</exception>
    public void Check()
    {
        lock (_lock)
        {
            if (_unexpected.Find(thrown => !_allowed.Exists(type => type.IsInstanceOfType(thrown.Cause))) is (var what, var cause, _))
            {
                var type = cause.GetType().Name;
                throw new RaftTestException(
                    $"{what}: {type}: {FailureText.MessageOf(cause)}{Environment.NewLine}If the spec expects that, wait for it with"
                    + $" AwaitException<{type}>(), or call AllowExceptions<{type}>().",
                    cause);
            }
        }
    }

    private bool Add(string place, Thrown thrown)
    {
        lock (_lock)
        {
            var isFirst = _seen.Add($"{place} {thrown.Cause.GetType()}");
            if (isFirst)
            {
                _unexpected.Add(thrown);
            }

            return isFirst;
        }
    }

    private Exception? Take(Predicate<Thrown> matches)
    {
        lock (_lock)
        {
            var index = _unexpected.FindIndex(matches);
            if (index < 0)
            {
                return null;
            }

            var cause = _unexpected[index].Cause;
            _unexpected.RemoveAt(index);
            return cause;
        }
    }

    private sealed record Thrown(string What, Exception Cause, bool IsOfEntry);
}
