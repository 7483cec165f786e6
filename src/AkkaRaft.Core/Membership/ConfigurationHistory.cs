namespace AkkaRaft.Core.Membership;

/// <summary>The configurations in the log. The latest one applies, committed or not (dissertation, section 4.1).</summary>
internal sealed class ConfigurationHistory
{
    private readonly List<(LogIndex Index, ClusterConfiguration Configuration)> _configurations;

    public ConfigurationHistory(LogIndex lastIncludedIndex, ClusterConfiguration atBase, IReadOnlyList<LogEntry> entries)
    {
        _configurations = [(lastIncludedIndex, atBase)];
        foreach (var entry in entries)
        {
            Append(entry);
        }
    }

    public ClusterConfiguration Latest => _configurations[^1].Configuration;

    /// <summary>Index of the latest configuration entry, or of the snapshot that covers it.</summary>
    public LogIndex LatestIndex => _configurations[^1].Index;

    public ClusterConfiguration At(LogIndex index) => _configurations.FindLast(configuration => configuration.Index <= index).Configuration;

    public bool IsVoterSince(LogIndex index, ServerId server)
    {
        var first = _configurations.FindLastIndex(configuration => configuration.Index <= index);
        return _configurations.FindLastIndex(configuration => configuration.Configuration.IsVoter(server)) >= first;
    }

    public void Append(LogEntry entry)
    {
        if (entry.Payload is ConfigurationChange change)
        {
            _configurations.Add((entry.Index, change.Configuration));
        }
    }

    public void CutFrom(LogIndex index) => _configurations.RemoveAll(configuration => configuration.Index >= index);

    public void TrimTo(LogIndex index) =>
        _configurations.RemoveRange(0, _configurations.FindLastIndex(configuration => configuration.Index <= index));

    public void Reset(LogIndex index, ClusterConfiguration configuration, bool keepsWhatFollows)
    {
        _configurations.RemoveAll(each => each.Index <= index || !keepsWhatFollows);
        _configurations.Insert(0, (index, configuration));
    }
}
