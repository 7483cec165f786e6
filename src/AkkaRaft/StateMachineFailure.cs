using AkkaRaft.Core;
using AkkaRaft.Core.Engine;
using AkkaRaft.Diagnostics;
using AkkaRaft.StateMachines;
using AkkaRaft.Wire;

namespace AkkaRaft;

/// <summary>
/// An entry that the state machine cannot apply, or a digest that its state contradicts. The server keeps voting and replicating, and
/// applies nothing from this entry on. <see cref="ToString"/> has the way out.
/// </summary>
/// <param name="Index">The entry.</param>
/// <param name="Error">The type and message of the exception, and the type of the command; or the entries that give another state.</param>
/// <param name="Servers">The servers that have reported a failure at this entry.</param>
/// <param name="Members">The number of members in the cluster.</param>
public sealed record StateMachineFailure(LogIndex Index, string Error, IReadOnlyList<ServerId> Servers, int Members) : IPipedResult
{
    /// <summary>The members that have applied the entry. If there are any, it cannot be skipped.</summary>
    public IReadOnlyList<ServerId> AppliedBy { get; init; } = [];

    /// <summary>Whether the entry is a digest of the leader's state, and this server's state differs.</summary>
    public bool IsDivergence { get; init; }

    /// <summary>
    /// The options for the command that the advice names (<see cref="OperatorCommands.Options"/>). A client gets them too, because it
    /// writes the text itself.
    /// </summary>
    internal string CommandOptions { get; init; } = "";

    /// <summary>Whether the halt ends if a former leader says what it did with the command.</summary>
    internal bool AwaitsFormerLeader { get; init; }

    private OperatorCommands Commands => new(CommandOptions);

    private string Others => string.Join(", ", AppliedBy);

    private string ConditionOfSkip => Servers.Count < Members
        ? "If a member is down, start it: it may get past the entry. If it is gone, remove it before a skip. "
        : "";

    /// <remarks>A region's status keeps only the sentence with the command, so that sentence must have the safe way too.</remarks>
    private string Advice => (IsDivergence, AppliedBy.Count > 0) switch
    {
        (false, true) => $"{Others} applied it, so it cannot be skipped. Restart this server with the same build and settings",
        (false, false) when AwaitsFormerLeader =>
            "Start the former leader, or restart it if it hangs; if it is gone, remove it; and only if it is gone or has forgotten, skip"
            + $" this command and the waiting ones that fail in the same way with {Commands.Quote($"skip {Index} --all")}",
        (false, false) => $"{ConditionOfSkip}Deploy code that can apply the entry, or skip it with {Commands.Quote($"skip {Index}")}",
        (true, true) =>
            $"The right state is on {Others}. A new rule needs a new version of the state machine. Restart this server with the build and"
            + $" settings of {AppliedBy[0]}, and if it halts again, take the leader's state with {Commands.Quote("resync")}",
        (true, false) =>
            $"{ConditionOfSkip}Restart all servers with the former build and settings, or with a build that keeps the former rule until a"
            + $" new version is active; only to keep the changed state on purpose, run {Commands.Quote($"skip {Index}")}",
    };

    /// <inheritdoc />
    public override string ToString() =>
        $"the state machine has halted: it failed on {Servers.Count} of {Members} servers at entry {Index}: {Error}. {Advice}";

    internal static StateMachineFailure Of(StateMachineHalted halt, OperatorCommands commands) =>
        new(halt.Failure.Index, halt.Failure.Description + ExplanationOf(halt), halt.Servers, halt.Members)
        {
            AppliedBy = halt.AppliedBy,
            IsDivergence = halt.Failure.Divergence is not null,
            AwaitsFormerLeader = halt.Reason == HaltReason.LeaderUnheard,
            CommandOptions = commands.Options,
        };

    private static string ExplanationOf(StateMachineHalted halt) => halt.Reason switch
    {
        _ when halt.Failure is { Divergence: not null, Leader.LeaderBuildId: var build } =>
            $" by the build {BuildIds.ToText(build)}. {StateDivergence.LikelyCauses}",
        HaltReason.WasApplied => ". It is not skipped automatically, because a client may have seen it succeed",
        HaltReason.LeaderUnheard =>
            ". It is not skipped automatically, because a client may have seen it succeed on a former leader that is down, hangs or has"
            + " forgotten it",
        _ when halt.Failure.Cause is { } cause && OutOfMemory.IsCauseOf(cause) =>
            ". If the command is valid, restart the servers with more memory",
        _ => "",
    };
}
