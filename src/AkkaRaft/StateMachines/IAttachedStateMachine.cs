using Akka.Configuration;
using AkkaRaft.Data;
using AkkaRaft.Messages;
using AkkaRaft.Transport;

namespace AkkaRaft.StateMachines;

/// <summary>What the key-value store needs beyond the public interfaces: direct reads in its process, and access control.</summary>
internal interface IAttachedStateMachine : IHasStateFormat
{
    const string Denied = "permission denied. Authentication is on, so specify a user with the role root";

    /// <summary>A warning for the status and the log, or null. Any thread can read this.</summary>
    ServerProblem? Problem => null;

    /// <summary>Checks the state machine's own settings, before the server starts.</summary>
    /// <exception cref="RaftConfigurationException">A setting of the state machine is invalid.</exception>
    void CheckSettings(Config config)
    {
    }

    /// <summary>Tells a new instance where to read the cluster's format at the entry that it is applying.</summary>
    void FollowFormat(Func<int> format)
    {
    }

    /// <summary>The format that the cluster needs before a decoded command may enter its log; 0 for any. Thread-safe.</summary>
    int FormatFor(object command) => 0;

    /// <summary>Tells this instance that it has become the server's state.</summary>
    void Attach(LocalServer server);

    /// <summary>Whether a decoded command only logs a user in. Any thread can call this.</summary>
    bool IsLogin(object command) => false;

    // Any thread can use the next four members. They never wait for a long command.

    /// <summary>Whether authentication is on.</summary>
    bool HasUsers { get; }

    /// <summary>Judges a decoded command or query. It may let one pass that the state machine refuses later.</summary>
    Verdict Judge(object request);

    /// <summary>Judges the token of a request that the server handles itself.</summary>
    Verdict JudgeToken(Secret token, bool needsRoot);

    /// <summary>Returns the salt of a user's password, for a <see cref="SaltRequest"/>.</summary>
    string SaltOf(string user);

    /// <summary>
    /// Returns an accepted command as it must enter the log: without secrets. Returns the same instance if nothing changes. The leader
    /// calls this on another thread.
    /// </summary>
    /// <param name="command">The client's command.</param>
    /// <param name="members">Recognizes the commands of members.</param>
    object ForLog(object command, MemberTokens members);
}
