using Akka.Actor;

namespace AkkaRaft.Diagnostics;

/// <summary>
/// Runs the health checks. A server is live unless a fault has stopped it. It is ready when it is a full member, has a leader, and has
/// served a linearizable read since it started.
/// </summary>
internal sealed class ServerHealth : IExtension
{
    /// <summary>The value of <c>RaftStatus.Down</c> until the server has started for the first time.</summary>
    public const string Starting = "it is starting";

    private const string ServerCheck = "server";
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private volatile IActorRef? _raft;
    private volatile bool _hasCaughtUp;

    public void Watch(IActorRef raft) => _raft = raft;

    public async Task<IReadOnlyList<HealthCheck>> LiveAsync() => [(await PollAsync().ConfigureAwait(false)).Check];

    public async Task<IReadOnlyList<HealthCheck>> ReadyAsync()
    {
        var (server, status) = await PollAsync().ConfigureAwait(false);
        if (status is null)
        {
            return [new(ServerCheck, server.Failure ?? Starting), NotAsked("member"), NotAsked("leader"), NotAsked("applied")];
        }

        // A rolling restart must not stop the next member until this one is a full member.
        var member = new HealthCheck("member", status switch
        {
            { Formation: { } formation } => $"{status.Server} {FormationText.Of(status.Server, formation)}",
            { Membership: MembershipStatus.None } => $"{status.Server} is waiting to be added to a cluster",
            { Membership: MembershipStatus.Joining } => $"{status.Server} is receiving the cluster's data and does not vote yet",
            _ => null,
        });

        // A failed or diverged state machine affects only readiness. The server still votes and replicates, and a restart would not help.
        var divergence = status.Divergence?.Servers.Contains(status.Server) == true ? status.Divergence : null;
        if (((object?)status.StateMachineFailure ?? divergence) is { } failure)
        {
            return [server, member, new HealthCheck("state machine", failure.ToString())];
        }

        var leader = new HealthCheck(
            "leader", status.Leader is null ? $"{status.Server} has no leader (role {status.Role}, term {status.Term})" : null);
        return leader.Failure is null
            ? [server, member, leader, new("applied", _hasCaughtUp ? null : await WhyUnreadableAsync(status).ConfigureAwait(false))]
            : [server, member, leader, NotAsked("applied")];
    }

    private static HealthCheck NotAsked(string name) => new(name, "not checked because an earlier check failed");

    private async Task<(HealthCheck Check, RaftStatus? Status)> PollAsync()
    {
        if (_raft is not { } raft)
        {
            return (new HealthCheck(ServerCheck, null), null);
        }

        try
        {
            var answer = await raft.Ask<StatusAnswer>(new GetStatus(), Patience).ConfigureAwait(false);
            return answer.Status.Down is { } down
                ? (new HealthCheck(ServerCheck, down == Starting ? null : $"{answer.Status.Server} is down: {down}"), null)
                : (new HealthCheck(ServerCheck, null), answer.Status);
        }
        catch (AskTimeoutException)
        {
            return (new HealthCheck(ServerCheck, $"it has not answered within {Patience.TotalSeconds:0} s"), null);
        }
    }

    private async Task<string?> WhyUnreadableAsync(RaftStatus status)
    {
        try
        {
            var read = new ClientMessage(new QueryRequest(Query: null, Consistency.LinearizableLocal));
            var answer = (await _raft!.Ask<Answers>(read, Patience).ConfigureAwait(false)).Items[0];
            _hasCaughtUp = answer is ResultAnswer;
            return answer switch
            {
                ResultAnswer => null,
                FailureAnswer { Failure: Rejection rejected } => $"a read was rejected: {Refusal.Of(rejected, status.Server).Text}",
                _ => $"a read returned an unexpected {answer.GetType().Name}",
            };
        }
        catch (AskTimeoutException)
        {
            return $"a linearizable read timed out after {Patience.TotalSeconds:0} s; the applied index is {status.LastApplied}";
        }
    }
}

internal sealed record HealthCheck(string Name, string? Failure);
