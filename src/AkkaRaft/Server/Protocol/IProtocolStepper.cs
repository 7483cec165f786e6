using AkkaRaft.Core.Engine;

namespace AkkaRaft.Server;

/// <summary>
/// Has the server's actor step the protocol, and carry out the effects. Most parts return their inputs instead. This is for those that must
/// act between two steps. Never call it among the effects of a step.
/// </summary>
internal interface IProtocolStepper
{
    void Step(RaftInput input);

    void Step(IReadOnlyList<RaftInput> inputs);
}
