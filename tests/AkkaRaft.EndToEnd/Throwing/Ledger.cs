using System.Text.Json.Serialization;

namespace AkkaRaft.EndToEnd.Throwing;

/// <summary>A state machine with an account for each caller. Its failing commands do all that a command can do before they throw.</summary>
internal abstract class Ledger<TState>(TState initial, int fixes) : StateMachine<TState, LedgerCommand, LedgerQuery>(initial)
    where TState : IReadOnlyDictionary<int, Account>
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>The timer's command throws for this long after each success. A timer that always fails would back off.</summary>
    private static readonly TimeSpan TickFailsFor = TimeSpan.FromSeconds(1);

    public override string StateMachineName => "Ledger";

    public override (TState State, object? Result) Apply(TState state, LedgerCommand command)
    {
        var caller = command.Caller;
        var account = AccountOf(state, caller);
        switch (command)
        {
            case Book book:
                Publish(new Booked(caller, book.Number));
                var booked = With(state, caller, account.Book(book.Number));
                return book.NeedsFixes <= fixes ? (booked, null) : Fail(booked, command);
            case StartTicking:
                Timers.StartPeriodicTimer("tick", new Tick(caller), TickInterval);
                return (state, null);
            case LeaveTrace:
                return (WithTrace(state, caller), null);
            case Tick when Now - account.LastTick >= TickFailsFor:
                return (With(state, caller, account with { LastTick = Now }), null);
            default:
                return Fail(state, command);
        }
    }

    public override object? Query(TState state, LedgerQuery query) => AccountOf(state, query.Caller);

    protected abstract TState With(TState state, int caller, Account account);

    private static Account AccountOf(TState state, int caller) => state.GetValueOrDefault(caller, Account.Empty);

    private TState WithTrace(TState state, int caller)
    {
        var account = AccountOf(state, caller);
        return With(state, caller, account with { Traces = account.Traces + 1 });
    }

    private (TState State, object? Result) Fail(TState state, LedgerCommand command)
    {
        WithTrace(state, command.Caller);
        Timers.StartSingleTimer($"trace/{command.Caller}", new LeaveTrace(command.Caller), TimeSpan.Zero);
        Publish(new Spoiled(command.Caller));
        throw new InvalidOperationException($"{command}");
    }
}

[JsonDerivedType(typeof(Book), "book"), JsonDerivedType(typeof(Spoil), "spoil"), JsonDerivedType(typeof(LeaveTrace), "trace")]
[JsonDerivedType(typeof(StartTicking), "start"), JsonDerivedType(typeof(Tick), "tick")]
internal abstract record LedgerCommand(int Caller);

/// <summary>Enters a number in the caller's account, and publishes one event. It then throws in a build that has too few fixes.</summary>
internal sealed record Book(int Caller, int Number, int NeedsFixes) : LedgerCommand(Caller)
{
    /// <summary>Only one number in ten needs any fix. The others must never fail.</summary>
    public static bool MayNeedFixes(int number) => number % 10 == 9;
}

/// <summary>Always throws.</summary>
internal sealed record Spoil(int Caller, int Number) : LedgerCommand(Caller);

internal sealed record StartTicking(int Caller) : LedgerCommand(Caller);

/// <summary>The command of the periodic timer. It throws most of the time.</summary>
internal sealed record Tick(int Caller) : LedgerCommand(Caller);

/// <summary>The command of the timer that a failing command starts. It must never be applied.</summary>
internal sealed record LeaveTrace(int Caller) : LedgerCommand(Caller);

[JsonDerivedType(typeof(ReadAccount), "read")]
internal abstract record LedgerQuery(int Caller);

internal sealed record ReadAccount(int Caller) : LedgerQuery(Caller), IReturns<Account>;

[JsonDerivedType(typeof(Booked), "booked"), JsonDerivedType(typeof(Spoiled), "spoiled")]
internal abstract record LedgerEvent;

internal sealed record Booked(int Caller, int Number) : LedgerEvent;

/// <summary>The event that a command publishes just before it throws. No subscriber may get it.</summary>
internal sealed record Spoiled(int Caller) : LedgerEvent;
