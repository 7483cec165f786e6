using AkkaRaft.Core;

namespace AkkaRaft.Server;

/// <summary>Chooses between the address that discovery found for a server and the one in the log. The newer one wins.</summary>
/// <remarks>
/// If the log always won, a cluster whose nodes have all moved could not elect the leader that records the new addresses.
/// </remarks>
internal sealed class AddressChoice
{
    /// <summary>What the log said while each server still answered discovery.</summary>
    private readonly Dictionary<ServerId, string?> _outdated = [];

    public string? AddressOf(ServerId id, FoundServers servers, string? logged)
    {
        if (!servers.Servers.TryGetValue(id, out var found))
        {
            _outdated.Remove(id);
            return logged;
        }

        // If all nodes have moved, they must find each other before they can commit their new addresses.
        if (found.IsPresent)
        {
            _outdated[id] = logged;
            return found.Address;
        }

        // A server that is only silent may still be where it was found.
        var logIsOlder = logged is null || _outdated.GetValueOrDefault(id) == logged;
        return logIsOlder ? found.Address : logged;
    }
}
