using Akka.Configuration;
using AkkaRaft.Hosting.Tls;
using AkkaRaft.Node.Commands;
using AkkaRaft.Node.Configuration;
using AkkaRaft.Node.Hosting;
using AkkaRaft.Server.Repair;
using AkkaRaft.Settings;

namespace AkkaRaft.Node.Storage;

/// <summary>Runs a <see cref="DataRepair"/> for a node, which may have no actor system at that time.</summary>
internal sealed class NodeRepair(Config config, RaftSettings settings, Func<TlsIdentity?> identity)
{
    public const string Key = "repair";

    private DataRepair? _repair;
    private bool _othersHaveData;

    public bool HasSetAside { get; private set; }

    /// <summary>Whether repair is enabled, the journal is stored in local files, and the other members can form a majority.</summary>
    public async Task<bool> IsPossibleAsync()
    {
        if (NodeStorage.FilesOf(config) is not { } files || !SwitchReader.Of(config, $"akkaraft.{Key}", byDefault: true))
        {
            return false;
        }

        var directory = Path.GetFullPath(config.GetString("akkaraft.data-directory"));
        _repair ??= new DataRepair(settings, directory, files, SettingsChecks.ProtocolOf(config), Console.Error.WriteLine);
        return await _repair.IsPossibleAsync();
    }

    public async Task UntilOthersHaveDataAsync(DataDamagedException damage, CancellationToken cancellation)
    {
        if (_othersHaveData)
        {
            return;
        }

        await using var session = ClusterConnection.Start(_repair!.Contacts, DataRepair.Patience, identity());
        await _repair.UntilOthersHaveDataAsync(damage, session.Client, cancellation);
        _othersHaveData = true;
    }

    public void SetAside(DateTimeOffset now)
    {
        _othersHaveData = false;
        HasSetAside = true;
        try
        {
            _repair!.SetAside(now);
        }
        catch (RaftJournalException failure)
        {
            throw new NodeException(failure.Message, ExitCodes.Failure, failure);
        }
    }
}
