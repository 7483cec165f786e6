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

/// <summary>Describes log entries for the dashboard. An entry is labelled with its words, or with a term from the legend.</summary>
internal sealed class EntryViews(PayloadCodec codec)
{
    private const int MaxLabel = 60;

    private readonly ConditionalWeakTable<LogEntry, EntryView> _views = [];

    /// <summary>Makes text fit on a line, and marks a cut.</summary>
    public static string Shortened(string text, int length) =>
        PlainText.OneLine(text.Length <= length ? text : $"{StoredText.Cut(text, length)}…");

    public EntryView Of(LogEntry entry) => _views.GetValue(entry, ViewOf);

    private static string? LabelOf(object command) => command switch
    {
        StoreRequest request => LabelOf(request.Body),
        PutRequest put => $"{ValueBytes.Of(put.Key)} = {ValueBytes.Of(put.Value)}",
        TxnRequest { Compare: [], Success: [{ RequestPut: { } put }] } => LabelOf(put),
        PublishMember => "address",
        _ => null,
    };

    private EntryView ViewOf(LogEntry entry)
    {
        var words = EntryWords.LineOf(entry, codec);
        return new EntryView(entry.Index.Value, entry.Term.Value, Shortened(LabelOf(entry.Payload) ?? words, MaxLabel), words);
    }

    private string? LabelOf(EntryPayload payload) => payload switch
    {
        NoOp => "no-op",
        ConfigurationChange => "members",
        OpenSession or CloseSession => "session",
        TimeEntry => "time",
        CompareStates => "compare",
        DigestEntry => "digest",
        SessionCommand command => LabelOf(command.Command),
        Command command => LabelOf(command),
        _ => null,
    };

    private string? LabelOf(Command command)
    {
        try
        {
            return LabelOf(codec.Decode(command.SerializerId, command.Manifest, command.Data));
        }
        catch (SerializationException)
        {
            // A command from a newer version of the store. The state machine reports the error.
            return null;
        }
    }
}
