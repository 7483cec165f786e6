using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Snapshot;
using AkkaRaft.Persistence.Client;

namespace AkkaRaft.Persistence.Plugins;

/// <summary>The snapshot store plugin. A snapshot is stored completely or not at all.</summary>
internal sealed class RaftSnapshotStore : SnapshotStore
{
    private readonly ActorSystem _system = Context.System;
    private readonly IdQueue _calls = new();
    private readonly Payloads _payloads;

    /// <summary>Akka names a plugin's actor after its section.</summary>
    private readonly string _pluginId = Context.Self.Path.Name;

    /// <summary>The saves that have just failed, by the identity of their metadata.</summary>
    private readonly ConditionalWeakTable<SnapshotMetadata, SaveSnapshotFailure> _failedSaves = [];

    /// <remarks>If this threw, the plugin would stay dead, and actors would see only timeouts. So it does not create the client.</remarks>
    public RaftSnapshotStore(Config config) => _payloads = new Payloads(_system, config.GetString("serializer"));

    private StoreClient Store => field ??= RaftPersistence.Get(_system).For(_pluginId).Store;

    public override Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellationToken = default) =>
        PluginHealth.CheckAsync(_system, _pluginId, cancellationToken);

    protected override async Task<SelectedSnapshot?> LoadAsync(
        string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken)
    {
        var loading = _calls.RunAsync(persistenceId, () => Store.LoadSnapshotAsync(CriteriaOf(persistenceId, criteria), cancellationToken));
        if (await loading.ConfigureAwait(false) is not { } found)
        {
            return null;
        }

        var metadata = new SnapshotMetadata(persistenceId, found.SequenceNr, new DateTime(found.Timestamp, DateTimeKind.Utc));
        return new SelectedSnapshot(metadata, _payloads.Deserialize(found.Payload, "snapshot", persistenceId, found.SequenceNr));
    }

    protected override async Task SaveAsync(SnapshotMetadata metadata, object snapshot, CancellationToken cancellationToken)
    {
        var id = metadata.PersistenceId;
        var whole = new WholeSnapshot(metadata.SequenceNr, metadata.Timestamp.Ticks, _payloads.Serialize(snapshot));
        await _calls.RunAsync(id, () => Store.SaveSnapshotAsync(id, whole, cancellationToken)).ConfigureAwait(false);
    }

    protected override Task DeleteAsync(SnapshotMetadata metadata, CancellationToken cancellationToken)
    {
        // Akka deletes the number of a failed save. That could remove the only snapshot: an earlier one with the same number, or the new
        // one that has replaced it although its reply was lost. There is nothing to clean up, so the deletion is left out.
        if (_failedSaves.Remove(metadata))
        {
            return Task.CompletedTask;
        }

        // As in Akka's own stores, the time is only an upper bound.
        var hasTime = metadata.Timestamp != DateTime.MinValue;
        var latest = hasTime ? metadata.Timestamp : DateTime.MaxValue;
        var criteria = new SnapshotSelectionCriteria(metadata.SequenceNr, latest, minSequenceNr: metadata.SequenceNr);
        return DeleteAsync(metadata.PersistenceId, criteria, cancellationToken);
    }

    protected override Task DeleteAsync(string persistenceId, SnapshotSelectionCriteria criteria, CancellationToken cancellationToken) =>
        _calls.RunAsync(persistenceId, () => Store.DeleteSnapshotsAsync(CriteriaOf(persistenceId, criteria), cancellationToken));

    /// <summary>Akka passes each outcome through here, before it acts on it.</summary>
    protected override bool ReceivePluginInternal(object message)
    {
        if (message is SaveSnapshotFailure failure)
        {
            _failedSaves.AddOrUpdate(failure.Metadata, failure);
        }

        return false;
    }

    private static Proto.SnapshotCriteria CriteriaOf(string persistenceId, SnapshotSelectionCriteria criteria) => new()
    {
        PersistenceId = persistenceId,
        MinSequenceNr = criteria.MinSequenceNr,
        MaxSequenceNr = criteria.MaxSequenceNr,
        MinTimestamp = criteria.MinTimestamp?.Ticks ?? 0,
        MaxTimestamp = criteria.MaxTimeStamp.Ticks,
    };
}
