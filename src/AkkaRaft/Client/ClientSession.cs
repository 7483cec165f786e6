using AkkaRaft.Core;
using AkkaRaft.Core.Replicated;

namespace AkkaRaft.Client;

/// <summary>The client's side of a session: numbers its commands, and tracks which answers the servers may forget.</summary>
internal sealed class ClientSession(SessionId id)
{
    private readonly HashSet<long> _answered = [];
    private long _last;

    public SessionId Id => id;

    /// <summary>The sequence number up to which all commands have been answered.</summary>
    public long Acknowledged { get; private set; }

    public bool HasRoom => _last - Acknowledged < SessionLimits.MaxUnacknowledged;

    public long Next() => ++_last;

    public void Acknowledge(long sequence)
    {
        _answered.Add(sequence);
        while (_answered.Remove(Acknowledged + 1))
        {
            Acknowledged++;
        }
    }
}
