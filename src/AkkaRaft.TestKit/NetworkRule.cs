using AkkaRaft.Core.Messages;
using AkkaRaft.Remoting;

namespace AkkaRaft.TestKit;

/// <summary>A fault that a <see cref="TestNetwork"/> applies to matching messages until <c>Heal</c> removes the rule.</summary>
public sealed class NetworkRule
{
    private readonly Func<RaftMessage?, bool> _matches;
    private readonly int _maxHits;
    private readonly Action<Transmission> _fault;

    internal NetworkRule(Func<RaftMessage?, bool> matches, int maxHits, Action<Transmission> fault)
    {
        _matches = matches;
        _maxHits = maxHits;
        _fault = fault;
    }

    /// <summary>The number of messages affected so far.</summary>
    public int Hits { get; private set; }

    internal bool TryApply(RaftMessage? message, Transmission transmission)
    {
        if (Hits >= _maxHits || !_matches(message))
        {
            return false;
        }

        Hits++;
        _fault(transmission);
        return true;
    }
}
