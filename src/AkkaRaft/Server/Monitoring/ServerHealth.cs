using System.Text.Json;
using Akka.Actor;
using AkkaRaft.Client;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;

namespace AkkaRaft.Server.Monitoring;

/// <summary>
/// Runs the health checks. A server is live unless restarting its process would help. It is ready if it is a full member, is fit, has a
/// leader, and can serve a linearizable read.
/// </summary>
internal sealed class ServerHealth : IExtension
{
    /// <summary>The value of <c>RaftStatus.Down</c> until the server has started for the first time.</summary>
    public const string Starting = "it is starting";

    private const string ServerCheck = "server";
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);
    private static readonly string NoAnswer = $"it has not answered within {Patience.TotalSeconds:0} s";

    private volatile IActorRef? _raft;
    private volatile string _whyAbsent = Starting;

    public void Watch(IActorRef raft) => _raft = raft;

    /// <summary>Reports that the process has no server at the moment, for example because it is waiting for its database.</summary>
    public void Wait(string why)
    {
        _whyAbsent = why;
        _raft = null;
    }

    public async Task<IReadOnlyList<HealthCheck>> LiveAsync()
    {
        if (_raft is not { } raft)
        {
            return [new(ServerCheck, null)];
        }

        var status = await StatusAsync(raft).ConfigureAwait(false);
        return [new(ServerCheck, status is null ? NoAnswer : status.Problems.FirstOrDefault(problem => problem.RestartHelps)?.Description)];
    }

    public async Task<IReadOnlyList<HealthCheck>> ReadyAsync()
    {
        if (_raft is not { } raft)
        {
            return NotRunning(_whyAbsent);
        }

        var status = await StatusAsync(raft).ConfigureAwait(false);
        if (status is not { Down: null })
        {
            return NotRunning(status switch
            {
                null => NoAnswer,
                { Down: Starting } => Starting,
                _ => $"{status.Server} is down: {status.Down}",
            });
        }

        var unfit = string.Join("; ", status.Problems.Where(problem => problem.MakesUnfit).Select(problem => problem.Description));
        var noLeader = status.Leader is null ? $"{status.Server} has no leader (role {status.Role}, term {status.Term})" : null;
        var applied = noLeader is null && unfit.Length == 0
            ? new HealthCheck("applied", await WhyUnreadableAsync(raft, status).ConfigureAwait(false))
            : NotAsked("applied");
        return
        [
            new(ServerCheck, null),
            new("member", WhyNoFullMember(status)),
            new("fitness", unfit.Length > 0 ? unfit : null),
            new("leader", noLeader),
            applied,
            .. status.Problems.Where(problem => !problem.MakesUnfit).Select(WarningOf),
        ];
    }

    private static HealthCheck[] NotRunning(string why) =>
        [new(ServerCheck, why), NotAsked("member"), NotAsked("fitness"), NotAsked("leader"), NotAsked("applied")];

    private static HealthCheck NotAsked(string name) => new(name, "not checked because an earlier check failed");

    private static HealthCheck WarningOf(ServerProblem problem) =>
        new(JsonNamingPolicy.SnakeCaseLower.ConvertName(problem.Kind.ToString()), null) { Warning = problem.Description };

    /// <summary>A rolling restart must not stop the next member until this one is a full member.</summary>
    private static string? WhyNoFullMember(RaftStatus status) => status switch
    {
        { Formation: { } formation } => $"{status.Server} {FormationText.Of(status.Server, formation)}",
        { Membership: MembershipStatus.None } => $"{status.Server} is waiting to be added to a cluster",
        { Membership: MembershipStatus.Joining } => $"{status.Server} is receiving the cluster's data and does not vote yet",
        _ => null,
    };

    /// <summary>Returns null if the server does not answer in time.</summary>
    private static async Task<RaftStatus?> StatusAsync(IActorRef raft)
    {
        try
        {
            return (await raft.Ask<StatusAnswer>(new GetHealth(), Patience).ConfigureAwait(false)).Status;
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }

    private static async Task<string?> WhyUnreadableAsync(IActorRef raft, RaftStatus status)
    {
        try
        {
            var read = new ClientMessage(new QueryRequest(Query: null, Consistency.LinearizableLocal));
            var answer = (await raft.Ask<Answers>(read, Patience).ConfigureAwait(false)).Items[0];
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

/// <summary>The result of one check. A check with a warning still passes.</summary>
internal sealed record HealthCheck(string Name, string? Failure)
{
    public string? Warning { get; init; }
}

/// <summary>Requests a <see cref="StatusAnswer"/>. Unlike <see cref="GetStatus"/>, it does not wait for a replay to end.</summary>
internal sealed record GetHealth;
