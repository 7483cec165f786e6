using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Settings;
using AkkaRaft.StateMachines;
using AkkaRaft.Transport;

namespace AkkaRaft.Server;

/// <summary>
/// Lists the server's lasting problems, logs when each begins and ends, and sends clients away while the server is unhealthy.
/// </summary>
internal sealed class ProblemMonitor(
    ServerSetup setup, ServerContext server, PeerTransport peers, StateMachineDriver stateMachine, ServerAvailability availability,
    ActorSystem system)
{
    private const int MaxOtherContacts = 2;

    /// <summary>The problems that the detecting code logs itself, with the exception or the evidence. All others are logged here.</summary>
    private static readonly ProblemKind[] LoggedElsewhere =
    [
        ProblemKind.DiskFull, ProblemKind.StateMachineHalted, ProblemKind.Diverged, ProblemKind.ComparisonFails,
        ProblemKind.StateNotRestorable, ProblemKind.SnapshotsFail, ProblemKind.SnapshotsNotDeleted, ProblemKind.OtherHistory,
        ProblemKind.MemberLost, ProblemKind.JournalFails,
    ];

    private static readonly TimeSpan MaxClockLag = TimeSpan.FromMinutes(1);

    private readonly ProblemLog _log = new(
        began: problem => server.Logger.ProblemBegan(server.CurrentTerm, problem),
        ended: kind => server.Logger.ProblemEnded(server.CurrentTerm, kind));

    private bool? _serves;

    private ServerId Id => setup.Settings.ServerId;

    public IReadOnlyList<ServerProblem> Current() =>
        [.. Unhealthy(), .. Warnings(), .. stateMachine.EventHandlers.Problems(), .. server.Problems.All];

    /// <summary>
    /// Sends clients away when the server stops serving, and admits them when it serves again. Call this after each step of the protocol.
    /// </summary>
    public void UpdateAvailability()
    {
        // A diverged leader still gets requests, so that its errors can name the way out. But nothing may read its state.
        var serves = server.Protocol.Serves && !server.Protocol.UnhealthyReasons.HasFlag(UnhealthyReasons.Diverged);
        if (serves == _serves)
        {
            return;
        }

        _serves = serves;
        if (serves)
        {
            availability.Resume();
            return;
        }

        var why = Unhealthy().Last().Description;
        availability.Refuse(why);
        stateMachine.Tell(new EndWaitingQueries(why));
    }

    public void Handle(IProblemReport report)
    {
        switch (report)
        {
            case AlarmChanged changed:
                server.Problems.Update(ProblemKind.Alarm, changed.Alarm);
                break;
            case BackupEnded ended:
                server.Problems.Update(ProblemKind.BackupsFail, ended.Failure);
                break;
            case ArchiveReviewed reviewed:
                server.Problems.Update(ProblemKind.ArchiveIncomplete, reviewed.Gaps);
                break;
        }
    }

    /// <summary>Logs the problems that have begun or ended, and returns all current ones.</summary>
    public IReadOnlyList<ServerProblem> LogChanges()
    {
        var all = Current();
        _log.Update([.. all.Where(IsLoggedHere)]);
        return all;
    }

    /// <remarks>A region's node logs a hold once for all its replicas.</remarks>
    private bool IsLoggedHere(ServerProblem problem) =>
        problem.Kind == ProblemKind.Held ? setup.Replica is null : !LoggedElsewhere.Contains(problem.Kind);

    /// <summary>Describes the protocol's verdict, with the worst reason last.</summary>
    private IEnumerable<ServerProblem> Unhealthy()
    {
        var reasons = server.Protocol.UnhealthyReasons;
        if (reasons.HasFlag(UnhealthyReasons.JournalStalled))
        {
            var limit = SettingsReader.ToText(setup.Settings.Protocol.MaxWriteStall);
            yield return new(
                ProblemKind.JournalStalled,
                $"the journal of {Id} has confirmed no write for {limit}. Check its disk or database, and the host's thread pool");
        }

        if (reasons.HasFlag(UnhealthyReasons.DiskFull))
        {
            yield return new(ProblemKind.DiskFull, $"the disk of {Id} is full. Free some space, or lower akka-raft.min-free-disk");
        }

        // Entries wait behind a halt, but the state machine is not slow.
        var hasHalted = (reasons & (UnhealthyReasons.Diverged | UnhealthyReasons.StateMachineHalted)) != 0;
        if (reasons.HasFlag(UnhealthyReasons.ApplyLagging) && !hasHalted)
        {
            yield return DescribeLag();
        }

        if (reasons.HasFlag(UnhealthyReasons.StateMachineHalted))
        {
            yield return new(ProblemKind.StateMachineHalted, server.Failure?.ToString() ?? $"the state machine of {Id} has halted");
        }

        if (reasons.HasFlag(UnhealthyReasons.Diverged))
        {
            yield return new(ProblemKind.Diverged, server.Failure?.ToString() ?? $"{stateMachine.Divergence}");
        }

        if (reasons.HasFlag(UnhealthyReasons.Removed))
        {
            // Stopping a region's node would stop all its other replicas too.
            var remedy = setup.Replica is null ? "Stop it, and send its clients to a member" : "Its node deletes it after the move";
            yield return new(ProblemKind.Removed, $"{Id} was removed from the cluster. {remedy}");
        }

        if (server.Protocol.OlderHistory is { } older)
        {
            yield return new(
                ProblemKind.SecondCluster,
                $"{Id} has stopped serving: its cluster was formed while an older one was unreachable, and {older.Member} lists it as a"
                + $" member there. Move the data directory of {Id} aside, and start it with akka-raft.join = on. The writes that it has"
                + " accepted since it formed are only in that directory. If you no longer need the older cluster, stop its nodes instead,"
                + $" and restart {Id}");
        }
    }

    private ServerProblem DescribeLag()
    {
        var next = server.Protocol.LastApplied.Next;

        // This looks like a hang, but a restart would wait for the same disk.
        if (setup.Mark.WaitsForDisk)
        {
            return new(
                ProblemKind.ApplyLagging,
                $"the state machine of {Id} is waiting for a write to its data directory. Check its disk");
        }

        if (stateMachine.Hangs)
        {
            return new(
                ProblemKind.StateMachineHangs,
                $"the state machine of {Id} hangs at or after entry {next}, which other members have applied. Take a stack dump, and"
                + " restart the process");
        }

        if (server.Protocol.AwaitsDecision)
        {
            return new(
                ProblemKind.ApplyLagging,
                $"the command at entry {next} has thrown on {Id}, and later ones wait until it is skipped. That needs a leader, and an"
                + " answer from each former leader that may have applied it. Restart one whose state machine hangs. A mutable state must"
                + " also be rebuilt");
        }

        var limit = SettingsReader.ToText(setup.Settings.Protocol.MaxApplyDelay);
        return new(
            ProblemKind.ApplyLagging,
            $"the state machine of {Id} is slow or blocked: entry {next} or a query has waited for more than {limit}"
            + " (akka-raft.max-apply-delay)");
    }

    private IEnumerable<ServerProblem> Warnings()
    {
        if (server.Protocol.Configuration.WhyTooFewVoters is { } tooFew && server.Protocol is { Formation: null, OlderHistory: null })
        {
            yield return new(ProblemKind.TooFewVoters, $"{Id} {tooFew}, with {server.Commands.Quote("member remove MEMBER")}");
        }

        if (stateMachine.Divergence is { } divergence && !server.Protocol.UnhealthyReasons.HasFlag(UnhealthyReasons.Diverged))
        {
            yield return new(ProblemKind.StatesDisagree, divergence.ToString());
        }

        if (server.Protocol is { HasCutWrite: true, Leader: null, AwaitedVoters: [_, ..] awaited })
        {
            yield return new(
                ProblemKind.WriteCutOff,
                $"{Id} has cut a broken write off its journal, and may have acknowledged it. It elects no leader without"
                + $" {string.Join(", ", awaited)}, which may have the only copy. Start each of them with its data. If that data is lost,"
                + $" stop this node, delete {setup.Cut?.Path}, and start it again. That gives up the write");
        }

        if (server.Protocol.State is { IsHeld: false, FailingTimers: var (count, first) })
        {
            var which = count == 1 ? "the timer" : $"{count} timers, among them";
            yield return new(
                ProblemKind.TimerFails,
                $"the command of {which} '{first}' has thrown. It is tried again with a backoff of up to five minutes. The leader's log has"
                + " the exception. Remove its cause, or cancel the timer");
        }

        if (stateMachine.ProblemOfState is { } problem)
        {
            yield return problem;
        }

        if (CertificateInUse.WhatExpires(setup.Certificates, Id, system.Scheduler.Now) is { } expiry)
        {
            yield return new(ProblemKind.CertificateExpires, expiry);
        }

        if (CertificateInUse.WhatIsNotLoaded(setup.Certificates, Id) is { } notLoaded)
        {
            yield return new(ProblemKind.CertificateNotLoaded, notLoaded);
        }

        // A region's node reports these once for all its replicas.
        if (setup.Replica is null && Exposure.Of(system).Problem is { } exposed)
        {
            yield return exposed;
        }

        if (setup.Replica is null && DownedNode.Is(system))
        {
            yield return new(ProblemKind.Downed, DownedNode.Description);
        }

        if (server.Protocol.ClockLag is var lag && lag > MaxClockLag)
        {
            yield return new(
                ProblemKind.ClockBehind,
                $"the clock of {Id} is {lag.TotalMinutes:0} minutes behind the state machine's time. Check the clocks of all members");
        }

        if (-server.Protocol.ClockLag is var lead && lead > MaxClockLag)
        {
            yield return new(
                ProblemKind.ClockAhead,
                $"the clock of {Id} is {lead.TotalMinutes:0} minutes ahead of most voters' clocks, so the state machine uses their time."
                + " Check the clocks of all members");
        }

        if (peers.Directory.OutdatedOwnAddress() is var (logged, actual))
        {
            // The leader cannot reach this server, so the command needs other contacts too.
            var contacts = peers.Directory.Members().Where(member => member.Id != Id).Select(member => member.ContactPath);
            var self = new RaftMember(Id, actual).ContactPath;
            var move = OperatorCommands.At([self, .. contacts.Take(MaxOtherContacts)]).Quote("member update", $"{Id} {actual}");
            yield return new(
                ProblemKind.AddressChanged,
                $"the log has the address {logged} for {Id}, which now listens at {actual}. Run {move}. If"
                + " a majority has moved, first restart all members with akka-raft.use-configured-addresses = on");
        }

        if (peers.FrameSizes.Problem() is { } frames)
        {
            yield return frames;
        }

        // A region's node reports this once for all its replicas.
        if (setup.Replica is null && peers.Formats.Problem() is { } mixed)
        {
            yield return mixed;
        }

        if (server.Protocol.OtherHistories is { Count: > 0 } others)
        {
            var names = string.Join(", ", others.Select(other => other.Member));
            yield return new(ProblemKind.OtherHistory, $"the cluster history of {Id} differs from that of {names}");
        }

        if (peers.Directory.LostMembers() is { Count: > 0 } lost)
        {
            yield return new(ProblemKind.MemberLost, $"no answer from {string.Join(", ", lost)} for a minute");
        }
    }
}
