using System.Runtime.Serialization;
using AkkaRaft.Core;
using AkkaRaft.KeyValue;
using AkkaRaft.Serialization;

namespace AkkaRaft.Node.Dashboard;

/// <summary>Describes entries of the key-value store's log in a word or two.</summary>
/// <param name="codec">Reads the commands.</param>
internal sealed class EntryWords(PayloadCodec codec)
{
    private const int MostCharacters = 60;

    /// <summary>The entries that were described last; most of them are asked for again.</summary>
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
            // Of a later version of the store, which this node's state machine refuses in its own words.
            return "unknown";
        }
    }
}
