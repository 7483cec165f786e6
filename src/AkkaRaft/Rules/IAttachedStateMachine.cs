using Akka.Configuration;
using AkkaRaft.Storage;

namespace AkkaRaft.Rules;

/// <summary>What the key-value store needs beyond the public interfaces: direct reads in its process, and access control.</summary>
internal interface IAttachedStateMachine : IHasStateFormat
{
    const string Denied = "permission denied. Authentication is on, so specify a user with the role root";

    /// <summary>A warning for the status and the log, or null. Any thread can read this.</summary>
    ServerProblem? Problem => null;

    /// <summary>Called before the server starts.</summary>
    /// <exception cref="RaftConfigurationException">A setting of the state machine is invalid.</exception>
    void CheckSettings(Config config)
    {
    }

    /// <summary>Called when this instance becomes the server's state.</summary>
    void Attach(LocalServer server);

    /// <summary>
    /// Whether a client may send administrative requests, or null if that is not known yet. Any thread can call this, and it never waits
    /// for long.
    /// </summary>
    bool? MayAdminister(string token);

    /// <summary>
    /// Returns an accepted command as it must enter the log: without secrets. Returns the same instance if nothing changes. The leader
    /// calls this on another thread.
    /// </summary>
    /// <param name="command">The client's command.</param>
    /// <param name="members">Recognizes the commands of members.</param>
    object ForLog(object command, MemberTokens members);
}
