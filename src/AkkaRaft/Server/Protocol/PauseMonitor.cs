using AkkaRaft.Core;

namespace AkkaRaft.Server;

/// <summary>Warns about heartbeats that a pause of the process has delayed. Such a pause looks like a fault of the network.</summary>
internal sealed class PauseMonitor(ServerContext server, ProtocolOptions options)
{
    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(10);

    private TimeSpan _nextWarning;
    private int _pauses;
    private Pause _longest;

    /// <summary>The total time of all garbage collections at the last heartbeat.</summary>
    private TimeSpan _gcTime;

    public void Restart() => _gcTime = GC.GetTotalPauseDuration();

    public void OnHeartbeat(TimeSpan delay)
    {
        var gcTime = GC.GetTotalPauseDuration();

        // A shorter delay does not bring a follower close to an election.
        if (delay > options.ElectionTimeoutMin / 2)
        {
            Note(new Pause(delay, gcTime - _gcTime));
        }

        _gcTime = gcTime;
        if (_pauses > 0 && server.Now >= _nextWarning)
        {
            server.Logger.HeartbeatsLate(server.CurrentTerm, _pauses, _longest.Length, _longest.GcTime);
            _nextWarning = server.Now + WarningInterval;
            _pauses = 0;
            _longest = default;
        }
    }

    private void Note(Pause pause)
    {
        _pauses++;
        if (pause.Length > _longest.Length)
        {
            _longest = pause;
        }
    }

    private readonly record struct Pause(TimeSpan Length, TimeSpan GcTime);
}
