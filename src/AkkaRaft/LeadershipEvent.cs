using AkkaRaft.Core;

namespace AkkaRaft;

/// <summary>A server gained or lost leadership. Published on the event stream and by <see cref="Raft.LeadershipAsync"/>.</summary>
/// <remarks>
/// <para>
/// Events alternate, and terms increase: each <see cref="LeadershipGained"/> is followed by a <see cref="LeadershipLost"/> for the same
/// term. This also holds when the server fails, stops or restarts, but not when its process dies.
/// </para>
/// <para>
/// Two servers can act as leader at the same time in different terms, because a partitioned or paused leader learns about its successor
/// late. For mutual exclusion, use the term as a fencing token, or propose a command: only the current leader can commit it.
/// </para>
/// </remarks>
public abstract record LeadershipEvent(string ClusterId, ServerId Server, Term Term);

/// <summary>
/// The server is the leader and has applied the first entry of its term, so its state includes everything that earlier leaders committed.
/// No event is published if leadership ends before that entry is applied.
/// </summary>
public sealed record LeadershipGained(string ClusterId, ServerId Server, Term Term) : LeadershipEvent(ClusterId, Server, Term);

/// <summary>The server stepped down, failed or stopped. Another server may already be the leader.</summary>
public sealed record LeadershipLost(string ClusterId, ServerId Server, Term Term) : LeadershipEvent(ClusterId, Server, Term);
