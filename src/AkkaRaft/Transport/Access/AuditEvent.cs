using AkkaRaft.Core.Log;
using AkkaRaft.Messages;

namespace AkkaRaft.Transport;

/// <summary>Describes an administrative request for the <see cref="AccessLog"/>.</summary>
/// <param name="Name">One of a few fixed names.</param>
/// <param name="Details">What the request concerns.</param>
internal readonly record struct AuditEvent(string Name, string Details = "")
{
    public static AuditEvent Of(object request) => request switch
    {
        BackupQuery backup => new("a backup", backup.Label),
        TransferRequest transfer => new("a transfer of leadership", $"to {transfer.Target?.Value ?? "any member"}"),
        ChangeMembersRequest change => new("a change of members", string.Join(", ", change.Changes)),
        TakeSnapshotRequest snapshot => new("a snapshot", $"at entry {snapshot.Covering}"),
        FormClusterRequest { Absent: [] } or RegionRequest { Forms: true } => new("a formation"),
        FormClusterRequest form => new("a formation", $"without {string.Join(", ", form.Absent)}"),
        ReadLogRequest => new("a read of the log"),
        ProposeRequest { Entry: SkipEntry skip } => new("a skip", $"of entry {skip.Skipped}"),
        ProposeRequest { Entry: ActivateVersion activation } => new("an activation", $"of version {activation.Version}"),
        ProposeRequest { Entry: HandlerChange { Action: HandlerAction.Skip } skip } =>
            new("a skip", $"of event {skip.Position} for the handler '{skip.Handler}'"),
        ProposeRequest { Entry: HandlerChange change } => new("a change of an event handler", $"({change.Action} '{change.Handler}')"),
        ProposeRequest { Entry: HoldChange } => new("a release of the event handlers and timers"),
        ProposeRequest { Entry: Resync } => new("a resync"),
        ProposeRequest { Entry: CompareStates } => new("a comparison of states"),
        RegionRequest { NodeToRemove.Length: > 0 } removal => new("the removal of a node", removal.NodeToRemove),
        RegionRequest recovery => new("a recovery", $"without {string.Join(", ", recovery.LostNodes)}"),
        _ => new("a request"),
    };
}
