using AkkaRaft.EndToEnd.Harness;

namespace AkkaRaft.EndToEnd.PowerLoss;

/// <summary>
/// Starts nodes on states that a power loss may have left, and looks for the writes that were acknowledged before the loss.
/// </summary>
/// <param name="recording">What the node did before.</param>
/// <param name="seed">The source of all draws: with the same recording, the same number gives the same state.</param>
/// <param name="fault">The bug to simulate.</param>
internal sealed class PowerLossTrial(PowerLossRecording recording, int seed, SyncFault fault = SyncFault.None)
{
    private readonly CrashStates _states = new(recording.Operations, fault);

    /// <summary>Tries one state.</summary>
    /// <returns>A description of what is wrong, or null.</returns>
    public async Task<string?> TryAsync(int state)
    {
        var random = new Random(HashCode(seed, state));
        var moment = _states.Draw(random, recording.Told);
        await using var cluster = TestCluster.Prepare(recording.Options);
        _states.Write(moment, random, cluster.DataFolder(0));
        cluster.StartNode(0);
        var reading = ClusterChecks.ReadAllAsync(cluster);
        var ending = cluster.HasEndedAsync(0, TimeSpan.FromMinutes(2));
        if (await Task.WhenAny(reading, ending) == ending)
        {
            return $"at {moment:O} the node does not start: {cluster.LastLines(0)}";
        }

        Dictionary<string, string> found;
        try
        {
            found = await reading;
        }
        catch (RaftRequestException failure)
        {
            return $"at {moment:O} the node does not lead: {failure.Message} {cluster.LastLines(0)}";
        }

        var lost = recording.Writes.Where(write => write.Told <= moment && found.GetValueOrDefault(write.Key) != write.Value).ToList();
        var invented = found.Where(item => !recording.Writes.Any(write => write.Key == item.Key && write.Value == item.Value)).ToList();
        return lost.Count + invented.Count == 0
            ? null
            : $"at {moment:O}, of {recording.Writes.Count(write => write.Told <= moment)} acknowledged writes {lost.Count} are lost,"
                + $" {string.Join(", ", lost.Take(3).Select(write => write.Key))} among them; {invented.Count} keys were never written";
    }

    /// <summary>System.HashCode differs from process to process.</summary>
    internal static int HashCode(int seed, int state) => unchecked((seed * 1_000_003) + state);
}
