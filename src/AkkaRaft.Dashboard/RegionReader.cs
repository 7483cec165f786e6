using Akka.Actor;
using AkkaRaft.Hosting;
using AkkaRaft.Messages;

namespace AkkaRaft.Dashboard;

/// <summary>Asks the host's regions for their status. Requests that overlap share one round.</summary>
internal sealed class RegionReader(ActorSystem system)
{
    // A region itself waits two seconds for a node that has just gone silent.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    private readonly Lock _gate = new();
    private Task<RegionStatus[]>? _round;

    public Task<RegionStatus[]> ReadAsync()
    {
        using var scope = _gate.EnterScope();
        if (_round is not { IsCompleted: false })
        {
            _round = Task.WhenAll(HostedServers.Of(system).Regions.Select(ReadAsync));
        }

        return _round;
    }

    private async Task<RegionStatus> ReadAsync(string name)
    {
        try
        {
            var region = system.ActorSelection($"/user/{RegionRequest.ActorNameOf(name)}");
            return (await region.Ask<RegionAnswer>(new RegionRequest(), Timeout).ConfigureAwait(false)).Status;
        }
        catch (AskTimeoutException)
        {
            return new RegionStatus(name, Node: "", [], []) { WaitReason = "the region does not answer on this host" };
        }
    }
}
