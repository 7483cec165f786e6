using Akka.Actor;
using AkkaRaft.Client;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;
using AkkaRaft.Messages;
using AkkaRaft.Transport;

namespace AkkaRaft.Server;

/// <summary>The health of a host with a single server. To be ready, that server must also serve a linearizable read.</summary>
internal sealed class ServerHealth : HealthProbes
{
    protected override async Task<HealthFacts> AskAsync(IActorRef raft)
    {
        var status = (await raft.Ask<StatusAnswer>(new GetHealth(), Timeout).ConfigureAwait(false)).Status;
        var server = new ServerCondition(status.Problems)
        {
            DownReason = status.DownReason is null or Starting ? status.DownReason : $"{status.Server} is down: {status.DownReason}",
            WhyNoFullMember = WithCauses(WhyNoFullMember(status)),
            WhyNoLeader = status.Leader is null
                ? WithCauses($"{status.Server} has no leader (role {status.Role}, term {status.Term})")
                : null,
        };
        return new HealthFacts([server]) { WhyUnreadableAsync = () => WhyUnreadableAsync(raft, status) };

        string? WithCauses(string? why) => why is null ? null : DialResults.Append(why, status.ConnectionFailures);
    }

    /// <summary>
    /// Returns why the server is not a full member, or null. A rolling restart must not stop the next member until this server is one.
    /// </summary>
    private static string? WhyNoFullMember(RaftStatus status) => status switch
    {
        { Formation: { } formation } => $"{status.Server} {FormationText.Of(status.Server, formation, status.Members)}",
        { Membership: MembershipStatus.None } => $"{status.Server} is waiting to be added to a cluster",
        { Membership: MembershipStatus.Joining } => $"{status.Server} is receiving the cluster's data and does not vote yet",
        _ => status.Problems.FirstOrDefault(problem => problem.Kind == ProblemKind.TooFewVoters)?.Description,
    };

    private static async Task<string?> WhyUnreadableAsync(IActorRef raft, RaftStatus status)
    {
        try
        {
            var read = new ClientMessage(new QueryRequest(Query: null, Consistency.LinearizableLocal));
            var answer = (await raft.Ask<Answers>(read, Timeout).ConfigureAwait(false)).Items[0];
            return answer switch
            {
                ResultAnswer => null,
                FailureAnswer { Failure: Rejection rejected } => $"a read was rejected: {rejected.Explain(status.Server).Explanation}",
                _ => $"a read returned an unexpected {answer.GetType().Name}",
            };
        }
        catch (AskTimeoutException)
        {
            return $"a linearizable read timed out after {Timeout.TotalSeconds:0} s; the applied index is {status.LastApplied}";
        }
    }
}

/// <summary>Requests a <see cref="StatusAnswer"/>. Unlike <see cref="GetStatus"/>, it does not wait for the first replay.</summary>
internal sealed record GetHealth;
