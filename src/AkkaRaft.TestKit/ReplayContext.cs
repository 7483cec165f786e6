using AkkaRaft.Messages;
using AkkaRaft.StateMachines;
using AkkaRaft.Tables;
using AkkaRaft.Wire;
using AkkaRaft.Wire.Json;

namespace AkkaRaft.TestKit;

/// <summary>The context for one step of a <see cref="DeterminismCheck"/>. It repeats a server's answers, and lists the requests.</summary>
internal sealed class ReplayContext(ContextAnswers? answers, PayloadCodec codec, TableState tables)
    : IStateMachineContext, IStateMachineTimers, IGroupContext
{
    private readonly List<TimerAnswer> _unasked = [.. answers?.Timers ?? []];

    public DateTimeOffset Now => answers?.Now ?? default;

    public IStateMachineTimers Timers => this;

    /// <summary>
    /// What the state machine has asked for. The order counts: it decides the positions of events, and which of two timers fires first.
    /// </summary>
    public List<string> Requests { get; } = [];

    /// <summary>Prepares an instance for a step. Its tables get only the rows that the server has read in that step.</summary>
    public static ReplayContext GiveTo(IStateMachine machine, TableState tables, ContextAnswers? answers, PayloadCodec codec)
    {
        // If a row was read twice, the first read counts: a migration may have written it since.
        var rows = new MemoryRows();
        rows.Write(answers?.Rows.Reverse() ?? []);
        tables.Replace(rows, totals: default);
        tables.Begin(TableAccess.Migration);
        var context = new ReplayContext(answers, codec, tables);
        (machine as IWithContext)?.Context = context;
        return context;
    }

    public TableRows<TKey, TValue> Open<TKey, TValue>(Table<TKey, TValue> table)
        where TKey : notnull
        where TValue : notnull => new(table, tables);

    public void Publish(object @event) => Requests.Add($"publish {DigestOf(@event)}");

    public void StartSingleTimer(string name, object command, TimeSpan delay) => StartPeriodicTimer(name, command, delay, TimeSpan.Zero);

    public void StartPeriodicTimer(string name, object command, TimeSpan initialDelay, TimeSpan interval) =>
        Requests.Add($"start {name} {DigestOf(command)} {initialDelay} {interval}");

    /// <summary>Does nothing. Timers can be canceled in any order with the same result, so a cancellation is not listed.</summary>
    public void Cancel(string name)
    {
    }

    public void CancelTimers(string prefix) => Requests.Add($"cancel all {prefix}");

    public bool IsTimerActive(string name)
    {
        var asked = _unasked.FindIndex(answer => answer.Name == name);
        if (asked < 0)
        {
            return false;
        }

        var isActive = _unasked[asked].IsActive;
        _unasked.RemoveAt(asked);
        return isActive;
    }

    private string DigestOf(object value)
    {
        if (value is EntityMessage entity)
        {
            return $"{entity.Id} {DigestOf(entity.Message)}";
        }

        var payload = codec.Encode(value);
        var digest = payload.SerializerId == PayloadCodec.TypedJsonId
            ? ValueDigest.Of(value, value.GetType())
            : BytesDigest.Of(bytes => bytes.Write(payload.Data.Span));
        return $"{payload.Manifest} {digest}";
    }
}
