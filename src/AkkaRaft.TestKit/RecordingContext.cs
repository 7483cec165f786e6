using AkkaRaft.StateMachines;
using AkkaRaft.Tables;

namespace AkkaRaft.TestKit;

/// <summary>What a state machine has learned from its context during one step. A replay must get the same answers.</summary>
internal sealed record ContextAnswers(DateTimeOffset Now, IReadOnlyList<TimerAnswer> Timers, IReadOnlyList<StoredRow> Rows);

internal readonly record struct TimerAnswer(string Name, bool IsActive);

/// <summary>Passes all calls on to the server's context, and remembers the answers.</summary>
internal sealed class RecordingContext(IStateMachineContext server) : IStateMachineContext, IStateMachineTimers, IGroupContext
{
    private List<TimerAnswer> _answers = [];
    private List<StoredRow> _rows = [];

    public IStateMachineContext Server => server;

    public DateTimeOffset Now => server.Now;

    public IStateMachineTimers Timers => this;

    /// <summary>Returns the answers since the last call.</summary>
    public ContextAnswers TakeAnswers()
    {
        var taken = new ContextAnswers(Now, _answers, _rows);
        _answers = [];
        _rows = [];
        return taken;
    }

    public void OnRead(StoredRow row) => _rows.Add(row);

    public TableRows<TKey, TValue> Open<TKey, TValue>(Table<TKey, TValue> table)
        where TKey : notnull
        where TValue : notnull => server.Open(table);

    public void Publish(object @event) => server.Publish(@event);

    public void StartSingleTimer(string name, object command, TimeSpan delay) => server.Timers.StartSingleTimer(name, command, delay);

    public void StartPeriodicTimer(string name, object command, TimeSpan initialDelay, TimeSpan interval) =>
        server.Timers.StartPeriodicTimer(name, command, initialDelay, interval);

    public void Cancel(string name) => server.Timers.Cancel(name);

    public void CancelTimers(string prefix) => ((IGroupContext)server).CancelTimers(prefix);

    public bool IsTimerActive(string name)
    {
        var isActive = server.Timers.IsTimerActive(name);
        _answers.Add(new TimerAnswer(name, isActive));
        return isActive;
    }
}
