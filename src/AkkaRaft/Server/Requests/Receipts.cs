using Akka.Actor;
using Akka.Event;
using AkkaRaft.Transport;

namespace AkkaRaft.Server;

/// <summary>
/// Holds the room in the <see cref="AnswerBudget"/> for a server's large results, until their clients send a receipt. A receipt covers the
/// earlier ones too, so a lost one does no harm.
/// </summary>
internal sealed class Receipts(AnswerBudget budget, IActorRef self, ITimeProvider clock, ITimerScheduler timers)
{
    /// <summary>A client that owes a receipt for this long has gone.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromMinutes(1);

    private readonly Dictionary<IActorRef, Client> _clients = [];
    private long _lastNumber;

    /// <summary>Reserves room for a result, and returns the number of the receipt that frees it. Returns null if there is none.</summary>
    public long? Reserve(IActorRef client, int bytes, ResultCause cause)
    {
        // The client of a blocking query may have gone while it waited. Such clients must not fill the whole budget.
        if (cause == ResultCause.Change && 2 * budget.UsedBytes >= budget.CapacityBytes)
        {
            return null;
        }

        var number = NextNumber();
        var account = AccountOf(client);
        var hasRoom = cause == ResultCause.Command ? account.TryForce(number, bytes) : account.TryReserve(number, bytes);
        return hasRoom ? number : null;
    }

    /// <summary>Returns the number for a further receipt.</summary>
    public long NextNumber()
    {
        _lastNumber++;
        return _lastNumber;
    }

    /// <summary>Waits for room for a client's next result. The actor then gets a <see cref="TurnGranted"/>.</summary>
    public void RequestTurn(IActorRef client, int bytes) =>
        AccountOf(client).RequestTurn(bytes, () => self.Tell(new TurnGranted(client), self));

    /// <inheritdoc cref="AnswerAccount.EndTurn" />
    public void EndTurn(IActorRef client) => _clients.GetValueOrDefault(client)?.Account.EndTurn();

    public void OnReceipt(IActorRef client, long number)
    {
        var account = _clients.GetValueOrDefault(client)?.Account;
        account?.Confirm(number);
        if (account is { IsIdle: true })
        {
            _clients.Remove(client);
        }
    }

    public void ForgetSilentClients()
    {
        Forget(client => clock.MonotonicClock - client.UsedAt >= Memory);
        ScheduleForgetting();
    }

    public void Stop() => Forget(_ => true);

    private AnswerAccount AccountOf(IActorRef actor)
    {
        if (!_clients.TryGetValue(actor, out var client))
        {
            client = new Client(new AnswerAccount(budget));
            _clients.Add(actor, client);
            ScheduleForgetting();
        }

        client.UsedAt = clock.MonotonicClock;
        return client.Account;
    }

    private void ScheduleForgetting()
    {
        if (_clients.Count > 0 && !timers.IsTimerActive(nameof(ForgetSilentClients)))
        {
            timers.StartSingleTimer(nameof(ForgetSilentClients), new ForgetSilentClients(), Memory);
        }
    }

    private void Forget(Func<Client, bool> matches)
    {
        foreach (var (actor, client) in _clients.Where(each => matches(each.Value)))
        {
            client.Account.Close();
            _clients.Remove(actor);
        }
    }

    private sealed record Client(AnswerAccount Account)
    {
        public TimeSpan UsedAt { get; set; }
    }
}

/// <summary>Why a server has a result for a client.</summary>
internal enum ResultCause
{
    /// <summary>A command was applied. Its result cannot be built again, so it never waits.</summary>
    Command,

    /// <summary>The client has just asked, or has shown that it still reads.</summary>
    Query,

    /// <summary>A change of the state has woken a blocking query.</summary>
    Change,
}

/// <summary>A client has the results up to this number.</summary>
internal sealed record ReceiptArrived(IActorRef Client, long Number) : IDeadLetterSuppression;

/// <summary>There is room for a client's next result.</summary>
internal sealed record TurnGranted(IActorRef Client) : IDeadLetterSuppression;

internal sealed record ForgetSilentClients;
