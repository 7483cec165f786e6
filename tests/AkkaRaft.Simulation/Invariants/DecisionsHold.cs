using AkkaRaft.Core.Engine;
using AkkaRaft.Core.Log;

namespace AkkaRaft.Simulation;

/// <summary>
/// No server applies an entry that the cluster has skipped, and every server applies an entry with the version that was active at that
/// entry. A leader activates only versions that all its members support, and uses only a format that they all read.
/// </summary>
internal sealed class DecisionsHold : Invariant
{
    public override void AfterStep(SimulatedServer server, RaftInput input)
    {
        for (var index = server.Change.FirstWritten; server.IsLeader && index <= server.Log.LastIndex; index++)
        {
            if (server.Log[index].Payload is ActivateVersion { Version: var version })
            {
                var outdated = World.Servers.FirstOrDefault(
                    other => server.Log.Configuration.IsMember(other.Id) && other.Build.LatestVersion < version);
                Require(outdated is null, server, $"it activates version {version} of the state machine, which {outdated?.Id} lacks");
            }

            if (server.Log[index].Payload is ConfigurationChange { Configuration: var members })
            {
                var older = World.Servers.FirstOrDefault(other => members.IsMember(other.Id) && other.Build.LatestFormat < members.Format);
                Require(older is null, server, $"it uses format {members.Format}, which {older?.Id} cannot read");
            }
        }
    }

    public override void OnFirstCommitted(SimulatedServer server, LogEntry entry)
    {
        World.Statistics.Skips += entry.Payload is SkipEntry { Error: null } ? 1 : 0;
        World.Statistics.Activations += entry.Payload is ActivateVersion ? 1 : 0;
    }

    public override void AfterApply(SimulatedServer server, LogEntry entry)
    {
        var index = entry.Index.Value;

        // A server may try a failed command before it learns the decision. ActsFollowTheLog checks that it then undoes it.
        var isSkipped = Ledger.Skips.TryGetValue(index, out var at) && Ledger.EntryAt(at.Value).Payload is SkipEntry { Error: null };

        // The skip of a digest does not wait for members that lag. Passing one changes no state.
        var hasEffect = entry.Payload is not (NoOp or SkippedPayload or DigestEntry);
        Require(!hasEffect || !isSkipped, server, $"it applies entry {index}, which is skipped");
    }

    public override void BeforeApply(SimulatedServer server, LogEntry entry)
    {
        var index = entry.Index.Value;
        var (used, active) = (server.StateMachine.Rules, Ledger.VersionAfter(index - 1));
        Require(
            used == active, server, $"it applies entry {index} with version {used} of the state machine, and version {active} is active");
    }
}
