using AkkaRaft.Soak.Load;
using AkkaRaft.Soak.Nodes;

namespace AkkaRaft.Soak.Subjects;

/// <summary>How an application uses a <see cref="Ledger"/>, in a single group or in a region.</summary>
/// <param name="cluster">The nodes.</param>
/// <param name="propose">Sends a command. The string is the id of an entity.</param>
/// <param name="query">The same for a query.</param>
/// <param name="tickers">The entities that have a periodic timer.</param>
internal sealed class LedgerClient(
    Cluster cluster,
    Func<string, LedgerCommand, Task<Content>> propose,
    Func<string, LedgerQuery, Task<Content>> query,
    IReadOnlyList<string> tickers)
{
    /// <summary>Follows the events of one group. It subscribes again from time to time, each time at another replica.</summary>
    public static async Task FollowAsync(
        RaftClient client, Func<string?> anyReplica, TimeSpan period, Action<string, Content> onChange, CancellationToken stop)
    {
        var position = 0L;
        while (!stop.IsCancellationRequested)
        {
            using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
            end.CancelAfter(period);
            try
            {
                await foreach (var published in client.SubscribeAsync<Changed>(position, anyReplica(), end.Token))
                {
                    if (published.Position != position + 1)
                    {
                        throw new SoakFailure($"The subscriber got {published} after position {position}.");
                    }

                    position++;
                    onChange(published.Event.Key, published.Event.After);
                }
            }
            catch (OperationCanceledException) when (end.IsCancellationRequested)
            {
                // Subscribe again.
            }
        }
    }

    public Task<Reply> ExecuteAsync(Request request) => ReplyOfAsync(request, request switch
    {
        { Kind: RequestKind.Read } => query(request.Key, new ReadRegister(request.Key)),
        { NeedsFixes: > 0 } => propose(request.Key, new RiskyChange(request, Request.Padding)),
        _ => propose(request.Key, new Change(request, Request.Padding)),
    });

    public async Task<bool> SendCostlyAsync(int number)
    {
        var entity = $"flooded{number % 7}";
        var call = number % 2 == 0 ? propose(entity, new SlowCommand(Guid.NewGuid())) : query(entity, new SlowQuery());
        return await ReplyOfAsync(request: null, call) is { Outcome: Outcome.Answered };
    }

    public async Task StartTimersAsync()
    {
        foreach (var ticker in tickers)
        {
            // Starting a timer twice only replaces it.
            await cluster.UntilAsync("a timer to start", async () =>
                await ReplyOfAsync(request: null, propose(ticker, new StartTicking())) is { Outcome: not Outcome.Answered } reply
                    ? $"{reply}"
                    : null);
        }
    }

    public async Task AwaitTimersAsync()
    {
        var now = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        foreach (var ticker in tickers)
        {
            await cluster.UntilAsync($"the timer of {ticker} to succeed", async () =>
            {
                var reply = await ReplyOfAsync(request: null, query(ticker, new ReadLastTick()));
                return reply.Before.Value > now ? null : $"its last tick is {reply}";
            });
        }
    }

    private static async Task<Reply> ReplyOfAsync(Request? request, Task<Content> call)
    {
        try
        {
            return new Reply(Outcome.Answered, await call);
        }
        catch (CommandFailedException failure)
        {
            return failure.ExceptionMessage == $"{request}"
                ? new Reply(Outcome.Failed, Reason: failure.ExceptionType)
                : throw new SoakFailure($"'{request}' got an error that is not its own: {failure.Message}");
        }
        catch (ProposalRejectedException rejection)
        {
            return new Reply(Outcome.Refused, Reason: $"{rejection.Reason}");
        }
        catch (QueryFailedException failure)
        {
            return new Reply(Outcome.Refused, Reason: $"a query: {failure.Reason?.ToString() ?? "timeout"}");
        }
        catch (ProposalIndeterminateException unknown)
        {
            return new Reply(Outcome.Indeterminate, Reason: $"{unknown.Reason}");
        }
    }
}
