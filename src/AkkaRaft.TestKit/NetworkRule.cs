namespace AkkaRaft.TestKit;

/// <summary>A fault that a <see cref="TestNetwork"/> applies to matching messages until <c>Heal</c> removes the rule.</summary>
public sealed class NetworkRule
{
    private readonly Func<object, bool> _matches;
    private readonly int _maxHits;
    private readonly Func<TimeSpan, TimeSpan[]> _fault;

    /// <summary>Creates a rule.</summary>
    /// <remarks>The fault takes the delay of one copy of a message, and returns the delays of the copies that it leaves.</remarks>
    internal NetworkRule(Func<object, bool> matches, int maxHits, Func<TimeSpan, TimeSpan[]> fault)
    {
        _matches = matches;
        _maxHits = maxHits;
        _fault = fault;
    }

    /// <summary>The number of messages that have matched so far, including those that another rule has dropped.</summary>
    public int Hits { get; private set; }

    internal TimeSpan[] Apply(object message, TimeSpan[] delays)
    {
        if (Hits >= _maxHits || !_matches(message))
        {
            return delays;
        }

        Hits++;
        return [.. delays.SelectMany(_fault)];
    }
}
