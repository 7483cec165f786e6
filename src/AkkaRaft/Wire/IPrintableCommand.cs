using AkkaRaft.Messages;

namespace AkkaRaft.Wire;

/// <summary>A command of one of our packages that knows how to show itself without its secrets.</summary>
internal interface IPrintableCommand : INamedRequest
{
    string ToJson();

    /// <summary>Says what the command asks for, such as <c>set colour = blue</c>.</summary>
    string ToWords();

    /// <summary>Says what became of the command. Returns an empty text if it did just what its words say.</summary>
    /// <remarks>A server calls this for each command that it applies, so the usual case must not allocate.</remarks>
    string OutcomeOf(object? result);
}
