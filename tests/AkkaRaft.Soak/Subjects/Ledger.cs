using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Text.Json.Serialization;
using AkkaRaft.Soak.Load;
using AkkaRaft.Soak.Nodes;

namespace AkkaRaft.Soak.Subjects;

[JsonDerivedType(typeof(Change), "change"), JsonDerivedType(typeof(RiskyChange), "risky"), JsonDerivedType(typeof(LeaveTrace), "trace")]
[JsonDerivedType(typeof(StartTicking), "start"), JsonDerivedType(typeof(Tick), "tick"), JsonDerivedType(typeof(SlowCommand), "slow")]
internal abstract record LedgerCommand : IReturns<Content>;

internal record Change(Request Request, string Padding) : LedgerCommand;

/// <summary>A change that can throw. It has its own type, because a leader rejects a type that keeps causing rebuilds.</summary>
internal sealed record RiskyChange(Request Request, string Padding) : Change(Request, Padding);

/// <summary>It is slow once in each process, like a cache miss. Otherwise each of the many rebuilds would take seconds.</summary>
internal sealed record SlowCommand(Guid Id) : LedgerCommand;

internal sealed record StartTicking : LedgerCommand;

/// <summary>The command of the periodic timer. It throws every other time.</summary>
internal sealed record Tick : LedgerCommand;

/// <summary>The command of the timer that a failing command starts. It must never be applied.</summary>
internal sealed record LeaveTrace : LedgerCommand;

[JsonDerivedType(typeof(ReadRegister), "read"), JsonDerivedType(typeof(ReadLastTick), "last-tick")]
[JsonDerivedType(typeof(SlowQuery), "slow-read")]
internal abstract record LedgerQuery : IReturns<Content>;

internal sealed record SlowQuery : LedgerQuery;

internal sealed record ReadRegister(string Key) : LedgerQuery;

/// <summary>The value of its answer is a time, in Unix milliseconds.</summary>
internal sealed record ReadLastTick : LedgerQuery;

[JsonDerivedType(typeof(Changed), "changed")]
internal abstract record LedgerEvent;

internal sealed record Changed(string Key, Content After) : LedgerEvent;

internal sealed record Row(Content Content, string Padding);

/// <summary>Creates the ledger of a build.</summary>
internal static class Ledger
{
    /// <summary>Builds that are this far apart may have the same fingerprint.</summary>
    private const int Fingerprints = 100;

    public static IStateMachine Create(SoakOptions options, Build build) => Create<object>(options, build, build.Number % Fingerprints);

    /// <summary>The fingerprint includes the type arguments of a state machine. Build 2 has <c>object[][]</c>.</summary>
    private static IStateMachine Create<TMark>(SoakOptions options, Build build, int depth)
    {
        if (depth > 0)
        {
            return Create<TMark[]>(options, build, depth - 1);
        }

        var isEntity = options.Subject == SubjectKind.Region;
        return options.HasMutableState ? new Mutable<TMark>(build.Fixes, isEntity) : new Immutable<TMark>(build.Fixes, isEntity);
    }

    /// <summary>Changes its state in place, so the servers must undo what a failing command has done.</summary>
    private sealed class Mutable<TMark>(int fixes, bool isEntity) : Ledger<Dictionary<string, Content>>([], fixes, isEntity)
    {
        protected override Dictionary<string, Content> With(Dictionary<string, Content> state, string key, Content content)
        {
            state[key] = content;
            return state;
        }
    }

    private sealed class Immutable<TMark>(int fixes, bool isEntity) : Ledger<ImmutableDictionary<string, Content>>([], fixes, isEntity)
    {
        protected override ImmutableDictionary<string, Content> With(
            ImmutableDictionary<string, Content> state, string key, Content content) => state.SetItem(key, content);
    }
}

/// <summary>
/// The registers as a typed state machine. A single group keeps them in a table, and in a region each is an entity. A failing command does
/// all that a command can do before it throws.
/// </summary>
internal abstract class Ledger<TState>(TState initial, int fixes, bool isEntity) : StateMachine<TState, LedgerCommand, LedgerQuery>(initial)
    where TState : IReadOnlyDictionary<string, Content>
{
    private const string LastTick = "last tick";
    private const string Trace = "trace";

    private static readonly Table<string, Row> Rows = new("registers");
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan SlowTime = TimeSpan.FromMilliseconds(20);
    private static readonly ConcurrentDictionary<Guid, bool> SeenCommands = new();

    /// <summary>The timer's command throws for this long after each success. One that always failed would back off.</summary>
    private static readonly TimeSpan TickFailsFor = TimeSpan.FromSeconds(1);

    public override string StateMachineName => "Ledger";

    public override (TState State, object? Result) Apply(TState state, LedgerCommand command)
    {
        switch (command)
        {
            case Change change:
                var before = Get(state, change.Request.Key);
                var changed = Set(state, change, before);
                return change.Request.NeedsFixes <= fixes ? (changed, before) : Fail(changed, command);
            case SlowCommand slow:
                Thread.Sleep(SeenCommands.TryAdd(slow.Id, true) ? SlowTime : TimeSpan.Zero);
                return (state, Content.Empty);
            case StartTicking:
                Timers.StartPeriodicTimer("tick", new Tick(), TickInterval);
                return (state, Content.Empty);
            case LeaveTrace:
                return (With(state, Trace, Content.Spoiled), null);
            case Tick when Now - DateTimeOffset.FromUnixTimeMilliseconds(state.GetValueOrDefault(LastTick).Value) >= TickFailsFor:
                return (With(state, LastTick, new Content(Now.ToUnixTimeMilliseconds(), Version: 1)), null);
            default:
                return Fail(state, command);
        }
    }

    public override object? Query(TState state, LedgerQuery query)
    {
        if (query is SlowQuery)
        {
            Thread.Sleep(SlowTime);
        }

        return query is ReadRegister read ? Get(state, read.Key) : state.GetValueOrDefault(state.ContainsKey(Trace) ? Trace : LastTick);
    }

    protected abstract TState With(TState state, string key, Content content);

    private Content Get(TState state, string key)
    {
        if (state.ContainsKey(Trace))
        {
            return Content.Spoiled;
        }

        return isEntity ? state.GetValueOrDefault(key) : Open(Rows).Get(key)?.Content ?? Content.Empty;
    }

    private TState Set(TState state, Change change, Content before)
    {
        var key = change.Request.Key;
        var after = change.Request.ApplyTo(before);
        if (after == before)
        {
            return state;
        }

        Publish(new Changed(key, after));
        switch (isEntity, IsDeleted: after == Content.Empty)
        {
            case (isEntity: true, IsDeleted: true):
                DeleteEntity();
                return state;
            case (isEntity: true, IsDeleted: false):
                return With(state, key, after);
            case (isEntity: false, IsDeleted: true):
                Open(Rows).Remove(key);
                return state;
            default:
                Open(Rows).Set(key, new Row(after, change.Padding));
                return state;
        }
    }

    private (TState State, object? Result) Fail(TState state, LedgerCommand command)
    {
        With(state, Trace, Content.Spoiled);
        Timers.StartSingleTimer(Trace, new LeaveTrace(), TimeSpan.Zero);
        throw new InvalidOperationException(command is Change change ? $"{change.Request}" : "The tick is too early.");
    }
}
