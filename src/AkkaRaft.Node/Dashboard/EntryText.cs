using System.Runtime.Serialization;
using AkkaRaft.Core;
using AkkaRaft.Core.Log;
using AkkaRaft.KeyValue;
using AkkaRaft.Wire;

namespace AkkaRaft.Node.Dashboard;

internal sealed class EntryText(PayloadCodec codec)
{
    private const int MostCharacters = 60;

    private Dictionary<LogEntry, EntryView> _known = new(ReferenceEqualityComparer.Instance);

    public IReadOnlyList<EntryView> Of(IReadOnlyList<LogEntry> entries)
    {
        var known = new Dictionary<LogEntry, EntryView>(ReferenceEqualityComparer.Instance);
        foreach (var entry in entries)
        {
            known[entry] = _known.GetValueOrDefault(entry)
                ?? new EntryView(entry.Index.Value, entry.Term.Value, Short(TextOf(entry.Payload)));
        }

        _known = known;
        return [.. known.Values];
    }

    private static string Short(string text) => text.Length <= MostCharacters ? text : $"{text[..(MostCharacters - 1)]}…";

    private string TextOf(EntryPayload payload) => payload switch
    {
        NoOp => "no-op",
        ConfigurationChange => "members",
        OpenSession or CloseSession => "session",
        TimeEntry => "time",
        CompareStates => "digest",
        SkipEntry skip => $"skip {skip.Skipped}",
        ActivateRules activate => $"rules {activate.Version}",
        SessionCommand command => TextOf(command.Command),
        Command command => TextOf(command),
        _ => payload.GetType().Name,
    };

    private string TextOf(Command command)
    {
        try
        {
            return codec.Decode(command.SerializerId, command.Manifest, command.Data) switch
            {
                SetKey set => $"{set.Key} = {set.Value}",
                CompareAndSetKey { Value: { } value } compared => $"{compared.Key} = {value}?",
                CompareAndSetKey compared => $"delete {compared.Key}?",
                DeleteKey delete => $"delete {delete.Key}",
                GrantLease or KeepLeaseAlive or RevokeLease => "lease",
                var other => other.GetType().Name,
            };
        }
        catch (SerializationException)
        {
            // A command from a newer version of the store. The state machine reports the error.
            return "unknown";
        }
    }
}
