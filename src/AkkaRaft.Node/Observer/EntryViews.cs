using System.Runtime.CompilerServices;
using System.Runtime.Serialization;
using AkkaRaft.Core.Log;
using AkkaRaft.Diagnostics;
using AkkaRaft.KeyValue;
using AkkaRaft.KeyValue.Proto;
using AkkaRaft.KeyValue.Store;
using AkkaRaft.Messages;
using AkkaRaft.Wire;

namespace AkkaRaft.Node.Observer;

/// <summary>Describes log entries for the dashboard. The page has a legend of the labels that a newcomer meets.</summary>
internal sealed class EntryViews(PayloadCodec codec)
{
    private const int MaxLabel = 60;

    private readonly ConditionalWeakTable<LogEntry, EntryView> _views = [];

    /// <summary>Makes text fit on a line, and marks a cut.</summary>
    public static string Shortened(string text, int length) =>
        PlainText.OneLine(text.Length <= length ? text : $"{StoredText.Cut(text, length)}…");

    public EntryView Of(LogEntry entry) => _views.GetValue(entry, ViewOf);

    private static string LabelOf(object command) => command switch
    {
        StoreRequest request => LabelOf(request.Body),
        PutRequest put => $"{ValueBytes.Of(put.Key)} = {ValueBytes.Of(put.Value)}",
        DeleteRangeRequest delete => $"delete {ValueBytes.Of(delete.Key)}{(delete.RangeEnd.IsEmpty ? "" : "…")}",
        TxnRequest { Success: [var only] } txn when ((object?)only.RequestPut ?? only.RequestDeleteRange) is { } write =>
            (txn.Compare.Count > 0 ? "if: " : "") + LabelOf(write),
        TxnRequest => "transaction",
        GrantLease or KeepLeaseAlive or KeepLeasesAlive or RevokeLease => "lease",
        PublishMember => "address",
        _ => command.GetType().Name,
    };

    private EntryView ViewOf(LogEntry entry) =>
        new(entry.Index.Value, entry.Term.Value, Shortened(LabelOf(entry.Payload), MaxLabel), EntryWords.LineOf(entry, codec));

    private string LabelOf(EntryPayload payload) => payload switch
    {
        NoOp => "no-op",
        ConfigurationChange => "members",
        OpenSession or CloseSession => "session",
        TimeEntry => "time",
        CompareStates => "compare",
        DigestEntry => "digest",
        Resync => "resync",
        FireTimer => "timer",
        HandlerChange change => $"handler {change.Handler}",
        SkipEntry { Error: not null } failed => $"fail {failed.Skipped}",
        SkipEntry skip => $"skip {skip.Skipped}",
        ActivateVersion activate => $"version {activate.Version}",
        SessionCommand command => LabelOf(command.Command),
        Command command => LabelOf(command),
        _ => payload.GetType().Name,
    };

    private string LabelOf(Command command)
    {
        try
        {
            return LabelOf(codec.Decode(command.SerializerId, command.Manifest, command.Data));
        }
        catch (SerializationException)
        {
            // A command from a newer version of the store. The state machine reports the error.
            return "unknown";
        }
    }
}
