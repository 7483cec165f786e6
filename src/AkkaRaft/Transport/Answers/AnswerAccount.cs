using AkkaRaft.Core.Admission;

namespace AkkaRaft.Transport;

/// <summary>
/// The claims of one reader that is reached through Akka.Remote, which buffers without a limit and does not say when a message has left.
/// Each claim has a rising number, and lasts until the reader confirms that number or a later one. Not thread-safe.
/// </summary>
internal sealed class AnswerAccount(AnswerBudget budget)
{
    private readonly AnswerReader _reader = new(Window<object>.MaxBytes);
    private readonly Queue<Sent> _unconfirmed = [];

    /// <summary>The room for the next answer, while answers wait for it.</summary>
    private AnswerClaim? _turn;

    public bool IsIdle => _unconfirmed.Count == 0 && _turn is null;

    /// <summary>Claims room for an answer, if the reader's turn has come or there is room anyway.</summary>
    public bool TryReserve(long number, long bytes)
    {
        if (_turn is { IsGranted: true })
        {
            // The answer may have another size than the turn.
            Reserve(number, bytes);
            EndTurn();
            return true;
        }

        var claim = new AnswerClaim(_reader, bytes);
        if (!budget.TryClaim(claim))
        {
            return false;
        }

        _unconfirmed.Enqueue(new Sent(number, claim));
        return true;
    }

    /// <inheritdoc cref="AnswerBudget.TryForce" />
    public bool TryForce(long number, long bytes)
    {
        var claim = new AnswerClaim(_reader, bytes);
        if (!budget.TryForce(claim))
        {
            return false;
        }

        _unconfirmed.Enqueue(new Sent(number, claim));
        return true;
    }

    /// <inheritdoc cref="AnswerBudget.Force" />
    public void Reserve(long number, long bytes)
    {
        var claim = new AnswerClaim(_reader, bytes);
        budget.Force(claim);
        _unconfirmed.Enqueue(new Sent(number, claim));
    }

    /// <summary>Waits for room for the next answer, unless the reader waits already. <c>onGranted</c> may run on any thread.</summary>
    public void RequestTurn(long bytes, Action onGranted)
    {
        if (_turn is not null)
        {
            return;
        }

        _turn = new AnswerClaim(_reader, bytes) { OnGranted = onGranted };
        if (budget.Request(_turn))
        {
            onGranted();
        }
    }

    /// <summary>Gives up the turn, if no answer has used it.</summary>
    public void EndTurn()
    {
        if (_turn is { } turn)
        {
            _turn = null;
            budget.Release(turn);
        }
    }

    public void Confirm(long number)
    {
        while (_unconfirmed.TryPeek(out var sent) && sent.Number <= number)
        {
            budget.Release(_unconfirmed.Dequeue().Claim);
        }
    }

    public void Close()
    {
        EndTurn();
        Confirm(long.MaxValue);
    }

    private readonly record struct Sent(long Number, AnswerClaim Claim);
}
