using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Event;

namespace AkkaRaft.Diagnostics;

/// <summary>Counts equal log entries, so that a lasting fault does not fill the log. It is thread-safe.</summary>
internal sealed class RepeatedEntries
{
    /// <summary>Enough for a few different entries from each group of the largest region.</summary>
    public const int MaxEntries = 16 * 1024;

    /// <summary>A warning often reports a change, such as a peer that is down again. The operator must see several of those.</summary>
    public const int WarningsPerWindow = 10;

    public static readonly TimeSpan Window = TimeSpan.FromMinutes(5);

    private static readonly ConditionalWeakTable<ActorSystem, RepeatedEntries> BySystem = [];

    private readonly Dictionary<Fingerprint, Occurrences> _seen = [];
    private readonly Lock _gate = new();

    /// <summary>The counts belong to the system, so that they outlast an actor that fails and starts again.</summary>
    public static RepeatedEntries Of(ActorSystem system) => BySystem.GetOrCreateValue(system);

    public static string NoteOn(long leftOut) => leftOut == 0 ? "" : $" (repeated {leftOut} times since it was last logged)";

    /// <summary>Whether to log an entry now. If so, <c>leftOut</c> counts the equal ones that were not logged before it.</summary>
    public bool Admits(LogLevel level, string entry, Exception? cause, TimeSpan now, out long leftOut)
    {
        var allowed = level == LogLevel.ErrorLevel ? 1 : WarningsPerWindow;
        var key = new Fingerprint(entry.GetHashCode(), entry.Length, cause?.GetType());
        using var scope = _gate.EnterScope();
        if (_seen.TryGetValue(key, out var seen) && now - seen.Since < Window)
        {
            _seen[key] = seen with { Count = seen.Count + 1 };
            leftOut = 0;
            return seen.Count < allowed;
        }

        if (_seen.Count >= MaxEntries)
        {
            // Forgetting only lets some entries be logged early.
            _seen.Clear();
        }

        _seen[key] = new Occurrences(now, Count: 1);
        leftOut = Math.Max(0, seen.Count - allowed);
        return true;
    }

    /// <summary>Stands for an entry, whose text can take many kilobytes.</summary>
    private readonly record struct Fingerprint(int Hash, int Length, Type? Cause);

    private readonly record struct Occurrences(TimeSpan Since, long Count);
}
