using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Diagnostics;

namespace AkkaRaft.StateMachines;

/// <summary>The server that hosts a state machine. Any thread can call <c>Position</c> for the last reply's term and history.</summary>
internal sealed record LocalServer(
    ActorSystem System, RaftSettings Settings, ActorPath Supervisor, Func<(Term Term, long History)> Position)
{
    public required ServerAvailability Availability { get; init; }

    public required MemberTokens MemberTokens { get; init; }

    public required OperatorCommands Commands { get; init; }
}
