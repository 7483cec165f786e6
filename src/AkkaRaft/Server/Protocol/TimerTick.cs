using AkkaRaft.Core.Engine;

namespace AkkaRaft.Server;

/// <summary>The message that a server schedules to itself for one of the protocol's timers.</summary>
internal abstract record TimerTick(RaftTimer Timer, TimeSpan Due);

internal sealed record ElectionTimeout(TimeSpan Due) : TimerTick(RaftTimer.Election, Due);

internal sealed record HeartbeatDue(TimeSpan Due) : TimerTick(RaftTimer.Heartbeat, Due);

/// <summary>The followers should learn the commit index, although there is no new entry to send.</summary>
internal sealed record CommitNoticeDue(TimeSpan Due) : TimerTick(RaftTimer.CommitNotice, Due);

/// <summary>A local read has waited long enough.</summary>
internal sealed record ReadsTimeout(TimeSpan Due) : TimerTick(RaftTimer.Reads, Due);

/// <summary>A replicated timer or a session may be due, or the members must be asked about their state machines.</summary>
internal sealed record DeadlineDue(TimeSpan Due) : TimerTick(RaftTimer.Deadline, Due);
