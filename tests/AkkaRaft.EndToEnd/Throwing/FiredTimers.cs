using System.Collections.Concurrent;

namespace AkkaRaft.EndToEnd.Throwing;

/// <summary>When this process last saw each periodic timer fire. The state cannot tell, because the timer's command fails.</summary>
internal sealed class FiredTimers
{
    private readonly ConcurrentDictionary<int, DateTimeOffset> _last = new();

    /// <param name="caller">The caller whose account the timer tries to change.</param>
    /// <param name="time">The time in the log, so that a replay does not count as a new firing.</param>
    public void Note(int caller, DateTimeOffset time) => _last.AddOrUpdate(caller, time, (_, known) => time > known ? time : known);

    public DateTimeOffset LastOf(int caller) => _last.GetValueOrDefault(caller);
}
