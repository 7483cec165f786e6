using Akka;
using Akka.Actor;
using Akka.Persistence.Query;
using Akka.Streams;
using Akka.Streams.Dsl;
using AkkaRaft.Testing;
using Reactive.Streams;

namespace AkkaRaft.Persistence.Tests.Harness;

/// <summary>Runs queries. A stream gets demand for only one element more than the test has taken.</summary>
public static class Reader
{
    public static RaftReadJournal Queries(this ActorSystem system) => system.ReadJournalFor<RaftReadJournal>(RaftReadJournal.Identifier);

    public static async Task<List<T>> ToListAsync<T>(this Source<T, NotUsed> source, ActorSystem system) =>
        [.. await source.RunWith(Sink.Seq<T>(), system).WaitAsync(Eventually.Timeout)];

    public static async Task<List<object>> EventsAsync(this Source<EventEnvelope, NotUsed> source, ActorSystem system) =>
        await source.Select(envelope => envelope.Event).ToListAsync(system);

    public static ISinkQueue<T> Open<T>(this Source<T, NotUsed> source, ActorSystem system) =>
        source.RunWith(Sink.Queue<T>().WithAttributes(Attributes.CreateInputBuffer(1, 1)), system);

    public static async Task<T> NextAsync<T>(this ISinkQueue<T> stream)
    {
        var next = await stream.PullAsync().WaitAsync(Eventually.Timeout);
        Assert.True(next.HasValue, "The stream has completed.");
        return next.Value;
    }

    public static async Task<List<T>> RestAsync<T>(this ISinkQueue<T> stream)
    {
        List<T> rest = [];
        while (await stream.PullAsync().WaitAsync(Eventually.Timeout) is { HasValue: true } next)
        {
            rest.Add(next.Value);
        }

        return rest;
    }

    /// <summary>Requests exactly this many elements, and waits for them and for the completion.</summary>
    public static async Task CompletesAfterAsync<T>(this Source<T, NotUsed> source, int count, ActorSystem system)
    {
        var subscriber = new FixedDemand<T>(count);
        source.RunWith(Sink.FromSubscriber(subscriber), system);
        Assert.Equal(count, await subscriber.Completion.Task.WaitAsync(Eventually.Timeout));
    }

    private sealed class FixedDemand<T>(int demand) : ISubscriber<T>
    {
        private int _received;

        public TaskCompletionSource<int> Completion { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void OnSubscribe(ISubscription subscription) => subscription.Request(demand);

        public void OnNext(T element) => _received++;

        public void OnError(Exception cause) => Completion.SetException(cause);

        public void OnComplete() => Completion.SetResult(_received);
    }
}
