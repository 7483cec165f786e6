using Akka.Actor;
using Akka.Event;

namespace AkkaRaft.Diagnostics;

/// <summary>
/// The logger of all our code. It shortens and escapes fields and exceptions, which can come from the user's code and data, and leaves
/// out repeated warnings and errors.
/// </summary>
internal sealed class BoundedLog : LoggingAdapterBase
{
    private readonly ILoggingAdapter _target;
    private readonly ActorSystem _system;
    private readonly string? _subject;

    private BoundedLog(ILoggingAdapter target, ActorSystem system, string? subject = null)
        : base(target.Formatter)
    {
        _target = target;
        _system = system;
        _subject = subject;
    }

    public override bool IsDebugEnabled => _target.IsDebugEnabled;

    public override bool IsInfoEnabled => _target.IsInfoEnabled;

    public override bool IsWarningEnabled => _target.IsWarningEnabled;

    public override bool IsErrorEnabled => _target.IsErrorEnabled;

    public static BoundedLog For(IActorContext context) => new(context.GetLogger(), context.System);

    public static BoundedLog For(ActorSystem system) => new(system.Log, system);

    public static BoundedLog For(ActorSystem system, Type source) => new(Logging.GetLogger(system, source), system);

    /// <summary>Stops a child that fails, and leaves the logging to its parent. Akka itself would log the whole exception.</summary>
    public static SupervisorStrategy StopAndReport(Action<Exception> report)
    {
        return new OneForOneStrategy(maxNrOfRetries: -1, withinTimeMilliseconds: -1, Decide, loggingEnabled: false);

        Directive Decide(Exception cause)
        {
            report(cause);
            return Directive.Stop;
        }
    }

    /// <summary>Adds a field to each entry. Akka's method of this name drops the field for any adapter but its own.</summary>
    /// <remarks>See tests/Upstream/akka-log-context-is-lost-on-other-adapters.sh.</remarks>
    public BoundedLog WithContext(string name, object value) => new(_target.WithContext(name, value), _system, _subject);

    /// <summary>Compares entries by this subject instead of their fields, for an error that has a new index each time.</summary>
    public BoundedLog About(string subject) => new(_target, _system, subject);

    protected override void NotifyLog(LogLevel logLevel, object message, Exception? cause = null)
    {
        if (!IsEnabled(logLevel))
        {
            return;
        }

        var structured = message as LogMessage;
        var template = structured?.Format ?? "{Message}";
        object?[] fields = [.. (structured?.Parameters() ?? [message]).Select(Shortened)];
        if (logLevel >= LogLevel.WarningLevel)
        {
            var entry = $"{template} {_subject ?? string.Join(' ', fields)}";
            if (!RepeatedEntries.Of(_system).Admits(logLevel, entry, cause, _system.Scheduler.MonotonicClock, out var note))
            {
                return;
            }

            // The note is not a field, because a template cannot mix named and numbered ones.
            template += note;
        }

        _target.Log(logLevel, cause is null ? null : ShortenedException.Of(cause), template, fields);
    }

    /// <summary>Makes a field one short line. A value that is one already keeps its type, for structured loggers.</summary>
    private static object? Shortened(object? field) =>
        field?.ToString() is { } text && (text.Length > FailureText.MaxLoggedLength || !PlainText.IsOneLine(text))
            ? PlainText.OneLine(FailureText.ForLog(text))
            : field;
}
