namespace AkkaRaft.Core.Membership;

/// <summary>The configurations in the log. The latest one applies, committed or not (dissertation, section 4.1).</summary>
internal sealed class LoggedConfigurations
{
    private readonly List<Logged> _configurations = [];

    public ClusterConfiguration Latest => _configurations[^1].Configuration;

    /// <summary>Index of the latest configuration entry, or of the snapshot that covers it.</summary>
    public LogIndex LatestIndex => _configurations[^1].Index;

    public ClusterConfiguration At(LogIndex index) => _configurations.FindLast(configuration => configuration.Index <= index).Configuration;

    public bool IsVoterSince(LogIndex index, ServerId server) =>
        _configurations.FindLastIndex(each => each.Configuration.IsVoter(server)) >= PositionAt(index);

    public void Add(LogIndex index, ClusterConfiguration configuration) => _configurations.Add(new Logged(index, configuration));

    public void CutFrom(LogIndex index) => _configurations.RemoveAll(configuration => configuration.Index >= index);

    public void TrimTo(LogIndex index) => _configurations.RemoveRange(0, PositionAt(index));

    public void Reset(LogIndex index, ClusterConfiguration configuration, bool keepsWhatFollows)
    {
        _configurations.RemoveAll(each => each.Index <= index || !keepsWhatFollows);
        _configurations.Insert(0, new Logged(index, configuration));
    }

    private int PositionAt(LogIndex index) => _configurations.FindLastIndex(each => each.Index <= index);

    private readonly record struct Logged(LogIndex Index, ClusterConfiguration Configuration);
}
