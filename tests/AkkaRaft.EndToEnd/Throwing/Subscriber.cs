namespace AkkaRaft.EndToEnd.Throwing;

/// <summary>Reads the events of one group from the host's own replica, and records them. The next process continues from there.</summary>
internal sealed class Subscriber(int node, int group, RaftClient client, string self)
{
    /// <summary>A subscription reads from the leader for a minute once its member has failed. A new one returns to the member.</summary>
    private static readonly TimeSpan SubscriptionTime = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(200);

    public async Task RunAsync()
    {
        using var record = new EventRecord(node, group);
        while (true)
        {
            using var end = new CancellationTokenSource(SubscriptionTime);
            try
            {
                await ReadAsync(record, end.Token);
            }
            catch (OperationCanceledException) when (end.IsCancellationRequested)
            {
                // Subscribe again.
            }
            catch (QueryFailedException failure)
            {
                Console.WriteLine($"No events of group {group}: {failure.Reason}");
                await Task.Delay(Backoff);
            }
        }
    }

    private async Task ReadAsync(EventRecord record, CancellationToken end)
    {
        await foreach (var published in client.SubscribeAsync<LedgerEvent>(after: record.Count, self, end))
        {
            if (published.Event is not Booked booked)
            {
                throw new InvalidOperationException($"A subscriber got the event of a command that throws: {published}");
            }

            if (published.Position != record.Count + 1)
            {
                throw new InvalidOperationException($"A subscriber got {published} after position {record.Count}.");
            }

            record.Add(booked);
        }
    }
}
