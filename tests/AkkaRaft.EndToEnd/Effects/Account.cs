using System.Diagnostics;
using System.Text.Json.Serialization;

namespace AkkaRaft.EndToEnd.Effects;

[JsonDerivedType(typeof(PayIn), "pay-in")]
public abstract record AccountCommand;

public sealed record PayIn(int Amount, string Currency = "EUR") : AccountCommand, IReturns<int>;

[JsonDerivedType(typeof(GetTotal), "total")]
public abstract record AccountQuery;

public sealed record GetTotal : AccountQuery, IReturns<int>;

/// <summary>A balance whose rules come from the host's settings, as they must not.</summary>
/// <param name="fee">Taken from each payment.</param>
/// <param name="currency">A second currency that it knows. Any other throws.</param>
public sealed class Account(int fee, string currency) : StateMachine<int, AccountCommand, AccountQuery>(0)
{
    /// <summary>A host that knows this currency dies while it applies a payment in it.</summary>
    public const string FatalCurrency = "XTS";

    public override (int, object?) Apply(int state, AccountCommand command)
    {
        var payment = (PayIn)command;
        if (payment.Currency != "EUR" && payment.Currency != currency)
        {
            throw new KeyNotFoundException($"There is no rate for {payment.Currency}.");
        }

        if (payment.Currency == FatalCurrency)
        {
            using var host = Process.GetCurrentProcess();
            host.Kill();
        }

        var total = state + payment.Amount - fee;
        return (total, total);
    }

    public override object? Query(int state, AccountQuery query) => state;
}
