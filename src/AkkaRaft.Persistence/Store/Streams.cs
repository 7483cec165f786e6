namespace AkkaRaft.Persistence.Store;

/// <summary>The names of the streams. A stream lists events or persistence ids by offset. The names are stored, so keep them.</summary>
internal static class Streams
{
    public const string AllEvents = "all";

    public const string PersistenceIds = "@ids";

    public static string OfTag(string tag) => $"#{tag}";

    public static IEnumerable<string> Of(Proto.Event @event) => @event.Tags.Select(OfTag).Append(AllEvents);
}
