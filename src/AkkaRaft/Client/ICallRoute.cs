using Akka.Actor;

namespace AkkaRaft.Client;

/// <summary>Carries the calls of a <see cref="RaftClient"/> to the actor that sends them. Thread-safe.</summary>
internal interface ICallRoute : IDisposable
{
    /// <inheritdoc cref="RaftClient.History" />
    long History { get; }

    /// <summary>The cluster's format according to the latest status, or 0 if that is not known. Any thread can read this.</summary>
    int Format => 0;

    /// <summary>The actor that sends the calls.</summary>
    IActorRef Actor { get; }

    /// <summary>Turns a user's contact point into <see cref="Call.ContactPath"/>.</summary>
    /// <exception cref="ArgumentException">The contact point is invalid.</exception>
    string PathOf(string contactPoint);

    /// <summary>Passes a call to the actor. Returns false if the actor has stopped.</summary>
    bool TryAdd(Call call);
}
