using AkkaRaft.Messages;

namespace AkkaRaft.Wire;

/// <summary>A command of one of our packages that knows how to show itself without its secrets.</summary>
internal interface IPrintableCommand : INamedRequest
{
    string ToJson();
}
