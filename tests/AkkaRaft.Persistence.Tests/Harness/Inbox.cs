using System.Threading.Channels;
using Akka.Actor;
using Akka.Actor.Dsl;
using AkkaRaft.Testing;

namespace AkkaRaft.Persistence.Tests.Harness;

/// <summary>An actor whose messages a test reads, in real time.</summary>
public sealed class Inbox
{
    private readonly Channel<object> _messages = Channel.CreateUnbounded<object>();

    public Inbox(ActorSystem system) =>
        Actor = system.ActorOf(actor => actor.ReceiveAny((message, _) => _messages.Writer.TryWrite(message)));

    public IActorRef Actor { get; }

    public Task<object> NextAsync() => _messages.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Timeout);

    public async Task<T> NextAsync<T>()
    {
        var message = await NextAsync();
        Assert.True(message is T, $"Expected {typeof(T).Name}, but got {message}");
        return (T)message;
    }
}
