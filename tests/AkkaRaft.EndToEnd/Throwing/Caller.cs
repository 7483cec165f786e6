namespace AkkaRaft.EndToEnd.Throwing;

/// <summary>Sends one command after the other from inside a host, and records the outcomes. About one command in ten throws.</summary>
internal sealed class Caller(int id, Build build, ILedgerClient ledger)
{
    private const int CommandsPerSpoil = 20;

    /// <summary>A rejection can come at once. Without a pause, it would fill the account with gaps.</summary>
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(200);

    public async Task RunAsync(CancellationToken rest)
    {
        using var bookings = new CallRecord(CallRecord.NameOf<Book>(id));
        using var failures = new CallRecord(CallRecord.NameOf<Spoil>(id));
        while (!rest.IsCancellationRequested)
        {
            if (Random.Shared.Next(CommandsPerSpoil) == 0)
            {
                var number = failures.Begin();
                failures.Note(number, await SendAsync(new Spoil(id, number)));
            }
            else
            {
                var number = bookings.Begin();
                bookings.Note(number, await SendAsync(new Book(id, number, FixesFor(number))));
            }
        }
    }

    /// <summary>This build's last fix, or the next one. So both old and new hosts send the command that a deployment fixes.</summary>
    private int FixesFor(int number) => Book.MayNeedFixes(number) ? build.Fixes + Random.Shared.Next(2) : 0;

    private async Task<CallOutcome> SendAsync(LedgerCommand command)
    {
        try
        {
            await ledger.ProposeAsync(command);
            return CallOutcome.Acknowledged;
        }
        catch (ResultUnavailableException)
        {
            return CallOutcome.Acknowledged;
        }
        catch (CommandFailedException failure)
        {
            if (failure.ExceptionType != typeof(InvalidOperationException).FullName || failure.ExceptionMessage != $"{command}")
            {
                Console.WriteLine($"{HostLines.Violation}{command} got an error that is not its own: {failure.Message}");
            }

            return CallOutcome.Failed;
        }
        catch (ProposalRejectedException rejection)
        {
            Console.WriteLine($"{command} was rejected: {rejection.Reason}");
            await Task.Delay(Backoff);
            return CallOutcome.Rejected;
        }
        catch (ProposalIndeterminateException unknown)
        {
            Console.WriteLine($"{command} is indeterminate: {unknown.Reason}");
            await Task.Delay(Backoff);
            return CallOutcome.Indeterminate;
        }
    }
}
