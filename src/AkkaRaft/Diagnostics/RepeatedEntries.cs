using System.Diagnostics;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Event;

namespace AkkaRaft.Diagnostics;

/// <summary>Counts equal log entries, so that a lasting fault does not fill the log. It is thread-safe.</summary>
internal sealed class RepeatedEntries
{
    /// <summary>
    /// The most entries that are counted at once. It is enough for a few different entries from each group of the largest region.
    /// </summary>
    public const int MaxEntries = 16 * 1024;

    /// <summary>
    /// How many equal warnings are logged in one window. A warning often reports a change, such as a peer that is down again. The operator
    /// must see several of those.
    /// </summary>
    public const int WarningsPerWindow = 10;

    /// <summary>
    /// How many equal entries at the level Info are logged in one window. Administrative acts are logged at this level. A script that adds
    /// hundreds of users must leave a line for each.
    /// </summary>
    public const int InfosPerWindow = 1000;

    /// <summary>How many stack frames are compared. It is enough to get past the framework's own methods that throw.</summary>
    private const int ComparedFrames = 8;

    /// <summary>The most lines about reconnects that are counted at once. Each client that goes causes a new one.</summary>
    private const int MaxReconnects = 1024;

    private static readonly TimeSpan Window = TimeSpan.FromMinutes(5);
    private static readonly string[] BadInput = ["Error while decoding incoming", "Deserialization failed", "Error caught channel"];
    private static readonly string[] Reconnects =
        ["AssociationError", "Tried to associate with unreachable", "Removing receive buffers", "Quarantined address"];

    private static readonly ConditionalWeakTable<ActorSystem, RepeatedEntries> BySystem = [];

    private readonly Dictionary<Fingerprint, Occurrences> _seen = [];
    private readonly Lock _gate = new();
    private readonly Lazy<RepeatedEntries> _reconnects = new(() => new RepeatedEntries { Capacity = MaxReconnects });

    private int Capacity { get; init; } = MaxEntries;

    private static TimeSpan Uptime => TimeSpan.FromMilliseconds(Environment.TickCount64);

    /// <summary>
    /// Returns the counts of an actor system. They belong to the system, so that they outlast an actor that fails and starts again.
    /// </summary>
    public static RepeatedEntries Of(ActorSystem system) => BySystem.GetOrCreateValue(system);

    /// <summary>
    /// Whether Akka.Remote has reported this kind of bad input often enough. It would log each connection or message of an unauthenticated
    /// caller.
    /// </summary>
    public bool IsRepeatedBadInput(LogEvent log)
    {
        var template = log.Message is LogMessage structured ? structured.Format : log.Message as string ?? "";
        var kind = Array.Find(BadInput, start => template.StartsWith(start, StringComparison.Ordinal));
        return kind is not null && !Admits(LogLevel.WarningLevel, kind, null, Uptime, out _);
    }

    /// <summary>Whether Akka.Remote has already logged this line about a node that is down. It repeats the line at each attempt.</summary>
    public bool IsRepeatedReconnect(LogEvent log)
    {
        var text = $"{log.Message}";
        var isReconnect = Array.Exists(Reconnects, start => text.StartsWith(start, StringComparison.Ordinal));
        return isReconnect && !_reconnects.Value.Admits(LogLevel.ErrorLevel, text, null, Uptime, out _);
    }

    /// <summary>Whether to log an entry now. If so, append <c>note</c>, which tells the reader about the ones that are left out.</summary>
    public bool Admits(LogLevel level, string entry, Exception? cause, TimeSpan now, out string note)
    {
        var (allowed, entries) = level switch
        {
            LogLevel.ErrorLevel => (1, "errors"),
            LogLevel.InfoLevel => (InfosPerWindow, "entries"),
            _ => (WarningsPerWindow, "warnings"),
        };
        var key = new Fingerprint(entry.GetHashCode(), entry.Length, OriginOf(cause));
        using var scope = _gate.EnterScope();
        if (_seen.TryGetValue(key, out var seen) && now - seen.Since < Window)
        {
            var count = seen.Count + 1;
            _seen[key] = seen with { Count = count };
            note = count == allowed ? $" (further such {entries} are left out for up to five minutes)" : "";
            return count <= allowed;
        }

        if (_seen.Count >= Capacity)
        {
            // Forgetting only lets some entries be logged early.
            _seen.Clear();
        }

        _seen[key] = new Occurrences(now, Count: 1);
        note = seen.Count > allowed ? $" (repeated {seen.Count - allowed} times since it was last logged)" : "";
        return true;
    }

    /// <summary>Hashes the type and the place of an exception. Its message often has a value that differs each time.</summary>
    private static int OriginOf(Exception? cause) => cause switch
    {
        null => 0,
        ShortenedException shortened => shortened.OriginalType.GetHashCode(),
        _ => new StackTrace(cause).GetFrames().Take(ComparedFrames)
            .Aggregate(cause.GetType().GetHashCode(), (hash, frame) => HashCode.Combine(hash, frame.GetMethod()?.Name)),
    };

    /// <summary>Stands for an entry, whose text can take many kilobytes.</summary>
    private readonly record struct Fingerprint(int Hash, int Length, int Origin);

    private readonly record struct Occurrences(TimeSpan Since, long Count);
}
