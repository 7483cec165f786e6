using System.Diagnostics;
using Akka.Event;

namespace AkkaRaft.Transport;

/// <summary>
/// Logs each kind of line ten times in five minutes. An unauthenticated caller could otherwise cause one with each connection.
/// </summary>
internal sealed class ConnectionLog(ILoggingAdapter target) : LoggingAdapterBase(target.Formatter)
{
    private const int LinesPerWindow = 10;
    private static readonly TimeSpan Window = TimeSpan.FromMinutes(5);

    private readonly Dictionary<string, int> _countByTemplate = [];
    private long _since = Stopwatch.GetTimestamp();

    public override bool IsDebugEnabled => target.IsDebugEnabled;

    public override bool IsInfoEnabled => target.IsInfoEnabled;

    public override bool IsWarningEnabled => target.IsWarningEnabled;

    public override bool IsErrorEnabled => target.IsErrorEnabled;

    protected override void NotifyLog(LogLevel logLevel, object message, Exception? cause = null)
    {
        if (message is not LogMessage line)
        {
            target.Log(logLevel, cause, $"{message}");
        }
        else if (logLevel == LogLevel.DebugLevel || Admits(line.Format))
        {
            target.Log(logLevel, cause, line);
        }
    }

    private bool Admits(string template)
    {
        lock (_countByTemplate)
        {
            if (Stopwatch.GetElapsedTime(_since) >= Window)
            {
                _countByTemplate.Clear();
                _since = Stopwatch.GetTimestamp();
            }

            var count = _countByTemplate.GetValueOrDefault(template) + 1;
            _countByTemplate[template] = count;
            return count <= LinesPerWindow;
        }
    }
}
