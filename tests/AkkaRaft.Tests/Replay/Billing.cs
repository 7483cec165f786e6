using System.Text.Json.Serialization;

namespace AkkaRaft.Tests.Replay;

[JsonDerivedType(typeof(Charge), "charge"), JsonDerivedType(typeof(Remind), "remind")]
public abstract record BillingCommand;

/// <summary>Returns the customer's debt. A negative amount throws, after it has written a row.</summary>
public sealed record Charge(string Customer, int Amount, bool WithReminder = false) : BillingCommand, IReturns<int>;

public sealed record Remind(string Customer) : BillingCommand, IReturns<string>;

[JsonDerivedType(typeof(Debt), "debt"), JsonDerivedType(typeof(CountCharges), "count")]
public abstract record BillingQuery;

public sealed record Debt(string Customer) : BillingQuery, IReturns<int>;

public sealed record CountCharges : BillingQuery, IReturns<int>;

[JsonDerivedType(typeof(Charged), "charged")]
public abstract record BillingEvent;

public sealed record Charged(string Customer, int Amount) : BillingEvent;

/// <summary>A state machine with a table, events and timers. A fee stands for a rule that a new build has changed.</summary>
public sealed class Billing(int feeAbove100 = 0, bool refusesBob = false) : StateMachine<int, BillingCommand, BillingQuery>(0)
{
    public static readonly Table<string, int> Debts = new("debts");

    public override (int State, object? Result) Apply(int charges, BillingCommand command)
    {
        if (command is not Charge(var customer, var amount, var withReminder))
        {
            return (charges, $"reminded {((Remind)command).Customer}");
        }

        var debt = Open(Debts).Get(customer) + amount + (amount > 100 ? feeAbove100 : 0);
        Open(Debts).Set(customer, debt);
        ArgumentOutOfRangeException.ThrowIfNegative(amount);
        if (refusesBob && customer == "bob")
        {
            throw new InvalidOperationException("Not Bob.");
        }

        Publish(new Charged(customer, amount));
        if (withReminder)
        {
            Timers.StartSingleTimer("reminder", new Remind(customer), TimeSpan.Zero);
        }

        return (charges + 1, debt);
    }

    public override object? Query(int charges, BillingQuery query) => query is Debt(var customer) ? Open(Debts).Get(customer) : charges;
}
