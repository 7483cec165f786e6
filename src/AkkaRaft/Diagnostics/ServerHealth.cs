using Akka.Actor;
using AkkaRaft.Client;
using AkkaRaft.Core;

namespace AkkaRaft.Diagnostics;

/// <summary>
/// The health of a process's server. It is live unless a fault has stopped the server. It is ready when the server is a full member, knows a
/// leader, and has applied what was committed when it started: it has served a linearizable read itself.
/// </summary>
internal sealed class ServerHealth : IExtension
{
    private const string ServerCheck = "server";
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private volatile IActorRef? _raft;
    private volatile string? _fault;
    private volatile bool _hasCaughtUp;

    /// <summary>The server runs from now on.</summary>
    public void Watch(IActorRef raft) => _raft = raft;

    /// <summary>The server was stopped by what it does not know of itself.</summary>
    public void Fail(string why) => _fault = why;

    /// <summary>Whether the server is live.</summary>
    public async Task<IReadOnlyList<HealthCheck>> LiveAsync() => [(await LookAsync().ConfigureAwait(false)).Check];

    /// <summary>Whether the server is ready.</summary>
    public async Task<IReadOnlyList<HealthCheck>> ReadyAsync()
    {
        var (server, status) = await LookAsync().ConfigureAwait(false);
        if (status is null)
        {
            return [new HealthCheck(ServerCheck, server.Failure ?? "it is starting"), NotAsked("member"), NotAsked("leader"), NotAsked("applied")];
        }

        // A rolling restart must not stop the next member before this one counts.
        var member = new HealthCheck("member", status switch
        {
            { Formation: { } formation } => $"{status.Server} {FormationWords.Of(status.Server, formation)}",
            { Membership: Membership.None } => $"{status.Server} waits until it is added to a cluster",
            { Membership: Membership.Joining } => $"{status.Server} gets the cluster's data, and does not vote yet",
            _ => null,
        });

        // The server still votes and replicates, so it is live: a restart would not help.
        var divergence = status.Divergence?.Servers.Contains(status.Server) == true ? status.Divergence : null;
        if (((object?)status.StateMachineFailure ?? divergence) is { } failure)
        {
            return [server, member, new HealthCheck("state machine", failure.ToString())];
        }

        var leader = new HealthCheck(
            "leader", status.Leader is null ? $"{status.Server} knows no leader (role {status.Role}, term {status.Term})" : null);
        return [server, member, leader, leader.Failure is null ? await AppliedAsync(status).ConfigureAwait(false) : NotAsked("applied")];
    }

    private static HealthCheck NotAsked(string name) => new(name, "not checked, as an earlier check failed");

    private async Task<(HealthCheck Check, RaftStatus? Status)> LookAsync()
    {
        if (_fault is not null || _raft is not { } raft)
        {
            return (new HealthCheck(ServerCheck, _fault), null);
        }

        try
        {
            var answer = await raft.Ask<StatusAnswer>(new GetStatus(1, WithDigest: false), Patience).ConfigureAwait(false);
            return answer.Status.Down is { } down
                ? (new HealthCheck(ServerCheck, down == "it is starting" ? null : $"{answer.Status.Server} is down: {down}"), null)
                : (new HealthCheck(ServerCheck, null), answer.Status);
        }
        catch (AskTimeoutException)
        {
            return (new HealthCheck(ServerCheck, $"it has not answered within {Patience.TotalSeconds:0} s"), null);
        }
    }

    /// <summary>Asks this server for a read that knows all that is committed now, until it has served one.</summary>
    private async Task<HealthCheck> AppliedAsync(RaftStatus status)
    {
        const string name = "applied";
        if (_hasCaughtUp || _raft is not { } raft)
        {
            return new HealthCheck(name, null);
        }

        try
        {
            var read = new QueryRequests(null, [new ClientRequest(1, Payload.None)])
            {
                Consistency = Consistency.LinearizableLocal,
            };
            var answer = (await raft.Ask<Answers>(read, Patience).ConfigureAwait(false)).Items[0];
            _hasCaughtUp = answer is ResultAnswer;
            return new HealthCheck(name, _hasCaughtUp ? null : WordsOf(answer, status));
        }
        catch (AskTimeoutException)
        {
            return new HealthCheck(
                name, $"a read did not see all that is committed within {Patience.TotalSeconds:0} s, applied is {status.LastApplied}");
        }
    }

    private static string WordsOf(Answer answer, RaftStatus status) => answer switch
    {
        FailureAnswer { Failure: Rejected rejected } => $"a read was rejected, {RejectionWords.Of(rejected, status.Server)}",
        _ => $"a read had the answer {answer.GetType().Name}",
    };
}

/// <summary>One check of a server's health.</summary>
/// <param name="Name">What was looked at.</param>
/// <param name="Failure">What is wrong, in words, or null.</param>
internal sealed record HealthCheck(string Name, string? Failure);
