using System.Text.Json.Serialization;

namespace AkkaRaft.EndToEnd.Throwing;

/// <summary>A state machine with an account for each caller. Its failing commands do all that a command can do before they throw.</summary>
internal abstract class Ledger<TState>(TState initial, FiredTimers fired) : StateMachine<TState, LedgerCommand, LedgerQuery>(initial)
    where TState : IReadOnlyDictionary<int, Account>
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(200);

    public override (TState State, object? Result) Apply(TState state, LedgerCommand command)
    {
        var caller = command.Caller;
        switch (command)
        {
            case Book book:
                Publish(new Changed(caller));
                return (With(state, caller, AccountOf(state, caller).Book(book.Number)), null);
            case StartTicking:
                Timers.StartPeriodicTimer("tick", new Tick(caller), TickInterval);
                return (state, null);
            case LeaveTrace:
                return (WithTrace(state, caller), null);
            case Tick:
                fired.Note(caller, Now);
                return Fail(state, command);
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
        Publish(new Changed(command.Caller));
        throw new InvalidOperationException($"{command}");
    }
}

[JsonDerivedType(typeof(Book), "book"), JsonDerivedType(typeof(Spoil), "spoil"), JsonDerivedType(typeof(LeaveTrace), "trace")]
[JsonDerivedType(typeof(StartTicking), "start"), JsonDerivedType(typeof(Tick), "tick")]
internal abstract record LedgerCommand(int Caller);

/// <summary>Enters a number in the caller's account, and publishes one event.</summary>
internal sealed record Book(int Caller, int Number) : LedgerCommand(Caller);

/// <summary>Always throws.</summary>
internal sealed record Spoil(int Caller, int Number) : LedgerCommand(Caller);

internal sealed record StartTicking(int Caller) : LedgerCommand(Caller);

/// <summary>The command of the periodic timer. It always throws.</summary>
internal sealed record Tick(int Caller) : LedgerCommand(Caller);

/// <summary>The command of the timer that a failing command starts. It must never be applied.</summary>
internal sealed record LeaveTrace(int Caller) : LedgerCommand(Caller);

[JsonDerivedType(typeof(ReadAccount), "read")]
internal abstract record LedgerQuery(int Caller);

internal sealed record ReadAccount(int Caller) : LedgerQuery(Caller), IReturns<Account>;

[JsonDerivedType(typeof(Changed), "changed")]
internal abstract record LedgerEvent;

internal sealed record Changed(int Caller) : LedgerEvent;
