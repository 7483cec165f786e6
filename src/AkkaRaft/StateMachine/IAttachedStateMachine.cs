using Akka.Actor;

namespace AkkaRaft.StateMachine;

/// <summary>What the key-value store needs beyond the public interfaces: direct reads in its process, and access control.</summary>
internal interface IAttachedStateMachine
{
    const string Denied = "permission denied. Authentication is on, so specify a user with the role root";

    /// <summary>The token that a member uses to copy another member's state.</summary>
    string ServerToken { get; }

    /// <summary>Called when this instance becomes the server's state.</summary>
    void Attach(LocalServer server);

    /// <summary>Whether a client may take backups, change members and transfer leadership. Any thread can call this.</summary>
    bool MayAdminister(string token);
}

/// <summary>The server that hosts a state machine. Any thread can call <c>Position</c> for the last reply's term and history.</summary>
internal sealed record LocalServer(
    ActorSystem System, RaftSettings Settings, ActorPath Supervisor, Func<(Term Term, long History)> Position)
{
    public required ServerAvailability Availability { get; init; }
}
