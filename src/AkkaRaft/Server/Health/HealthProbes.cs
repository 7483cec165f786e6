using System.Text.Json;
using Akka.Actor;

namespace AkkaRaft.Server;

/// <summary>
/// The health checks of a host, over its servers: one for a single group, and many for a region's node. A host is live unless restarting
/// its process would help. It is ready if its servers have started, are full members, are healthy, and have leaders.
/// </summary>
/// <remarks>
/// A check fails if at least half of the servers fail it, and otherwise only warns. One group that halts has the same problem on all its
/// nodes, and must not take them away from the callers of the other groups.
/// </remarks>
internal abstract class HealthProbes
{
    /// <summary>Why a server is down until it has started for the first time.</summary>
    public const string Starting = "it is starting";

    protected static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    private const string ServerCheck = "server";

    /// <summary>The most failures or warnings that one check lists. An outage gives hundreds of servers the same failure.</summary>
    private const int MaxListed = 3;

    private static readonly string NoAnswer = $"it has not answered within {Timeout.TotalSeconds:0} s";

    private volatile IActorRef? _actor;
    private volatile string _whyAbsent = Starting;

    public string WhyAbsent => _whyAbsent;

    /// <summary>Says why the host has no server yet, for example because it is waiting for its database.</summary>
    public void Wait(string why) => _whyAbsent = why;

    /// <summary>Names the actor that answers for the servers from now on.</summary>
    public void Watch(IActorRef actor) => _actor = actor;

    public async Task<IReadOnlyList<HealthCheck>> LiveAsync()
    {
        if (await TryAskAsync().ConfigureAwait(false) is not { } host)
        {
            return [new(ServerCheck, NoAnswer)];
        }

        var problems = host.Servers.SelectMany(server => server.Problems);
        return [new(ServerCheck, problems.FirstOrDefault(problem => problem.RestartHelps)?.Description)];
    }

    public async Task<IReadOnlyList<HealthCheck>> ReadyAsync()
    {
        var host = await TryAskAsync().ConfigureAwait(false) ?? HealthFacts.Waiting(NoAnswer);
        var running = WaitReason(host) is { } why
            ? new HealthCheck(ServerCheck, why)
            : Judge(ServerCheck, host, server => server.DownReason);
        if (running.Failure is not null)
        {
            return [running, NotAsked("member"), NotAsked("health"), NotAsked("leader"), NotAsked("applied")];
        }

        var health = Judge("health", host, WhyUnhealthy);
        var leader = Judge("leader", host, server => server.WhyNoLeader);
        List<HealthCheck> checks = [running, Judge("member", host, server => server.WhyNoFullMember), health, leader];
        if (host.WhyUnreadableAsync is { } read)
        {
            var canRead = health.Failure is null && leader.Failure is null;
            checks.Add(canRead ? new HealthCheck("applied", await read().ConfigureAwait(false)) : NotAsked("applied"));
        }

        if (host.ShortOfVoters.Count > 0)
        {
            checks.Add(new HealthCheck("voters", Failure: null) { Warning = Summarize([.. host.ShortOfVoters]) });
        }

        if (host.Notice is { } notice)
        {
            checks.Add(new HealthCheck("region", Failure: null) { Warning = notice });
        }

        var warnings = host.Servers.SelectMany(server => server.Problems).Concat(host.Warnings).Where(problem => !problem.MakesUnhealthy);
        return [.. checks, .. warnings.GroupBy(problem => problem.Kind).Select(WarningOf)];
    }

    /// <exception cref="AskTimeoutException">There was no answer within <see cref="Timeout"/>.</exception>
    protected abstract Task<HealthFacts> AskAsync(IActorRef actor);

    /// <summary>
    /// Returns why the host is still waiting for its servers, or null. A rolling restart must not stop the next node while any server here
    /// is still starting.
    /// </summary>
    private static string? WaitReason(HealthFacts host) =>
        host.WaitReason ?? (host.Servers.Any(server => server.DownReason == Starting) ? Starting : null);

    private static string? WhyUnhealthy(ServerCondition server)
    {
        var reasons = server.Problems.Where(problem => problem.MakesUnhealthy).Select(problem => problem.Description).ToList();
        return reasons.Count > 0 ? string.Join("; ", reasons) : null;
    }

    private static HealthCheck Judge(string name, HealthFacts host, Func<ServerCondition, string?> failureOf)
    {
        var failures = host.Servers.Select(failureOf).OfType<string>().ToList();
        if (failures.Count == 0)
        {
            return new HealthCheck(name, Failure: null);
        }

        var text = Summarize(failures);
        return 2 * failures.Count >= host.Servers.Count ? new HealthCheck(name, text) : new HealthCheck(name, null) { Warning = text };
    }

    private static HealthCheck WarningOf(IGrouping<ProblemKind, ServerProblem> problems)
    {
        var name = JsonNamingPolicy.SnakeCaseLower.ConvertName(problems.Key.ToString());
        return new HealthCheck(name, Failure: null) { Warning = Summarize([.. problems.Select(problem => problem.Description)]) };
    }

    private static string Summarize(List<string> texts)
    {
        var listed = string.Join("; ", texts.Take(MaxListed));
        return texts.Count > MaxListed ? $"{listed}; and {texts.Count - MaxListed} more" : listed;
    }

    private static HealthCheck NotAsked(string name) => new(name, "not checked because an earlier check failed");

    /// <summary>Asks for the host's condition. Returns null if there is no answer in time.</summary>
    private async Task<HealthFacts?> TryAskAsync()
    {
        try
        {
            return _actor is { } actor ? await AskAsync(actor).ConfigureAwait(false) : HealthFacts.Waiting(_whyAbsent);
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }
}

/// <summary>What the health checks need to know about a host.</summary>
internal sealed record HealthFacts(IReadOnlyList<ServerCondition> Servers)
{
    /// <summary>Why the host does not have its servers yet, or null.</summary>
    public string? WaitReason { get; init; }

    /// <summary>The problems that belong to none of its servers.</summary>
    public IReadOnlyList<ServerProblem> Warnings { get; init; } = [];

    /// <summary>
    /// Describes the groups that lack a working voter. They cause only a warning, because this host may have one of the remaining voters.
    /// </summary>
    public IReadOnlyList<string> ShortOfVoters { get; init; } = [];

    /// <summary>Whether this is a region that has never been ready on this host, and may not exist anywhere yet.</summary>
    public bool IsNew { get; init; }

    /// <summary>A warning about a region as a whole, or null.</summary>
    public string? Notice { get; init; }

    /// <summary>Tries a linearizable read. Null in a region, where each check would wake all sleeping groups.</summary>
    public Func<Task<string?>>? WhyUnreadableAsync { get; init; }

    public static HealthFacts Waiting(string why) => new([]) { WaitReason = why };
}

/// <summary>What the health checks need to know about a server. Each text names the server, and is null if all is well.</summary>
internal sealed record ServerCondition(IReadOnlyList<ServerProblem> Problems)
{
    public string? DownReason { get; init; }

    public string? WhyNoFullMember { get; init; }

    public string? WhyNoLeader { get; init; }
}

/// <summary>The result of one check. A check with a warning still passes.</summary>
internal sealed record HealthCheck(string Name, string? Failure)
{
    public string? Warning { get; init; }
}
